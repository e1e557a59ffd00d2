# shellcheck shell=bash disable=SC2154
# Provides a Rust that builds for wasm whenever it is called in this checkout. Normally, rustup installs what
# rust-toolchain.toml lists. Where it can't, we take conda-forge's build if the user has micromamba, and else Debian's.
# To rustup, these become the toolchains `kvs-zoo-conda` and `kvs-zoo-debian`, which it uses in this checkout only.

. scripts/lib/debian-rust.sh

# provide_rust rustfmt clippy: with these components of rustup.
provide_rust() {
    # Otherwise, rustup would download a toolchain here, where nobody sees its progress.
    ! RUSTUP_AUTO_INSTALL=0 rust_is_complete "$@" || return 0
    bring_rustup_target "$@" || bring_another_rust "$@"
    hash -r
    rust_is_complete "$@" ||
        die "a Rust for $wasm was set up, but the one in use here is $(rustc --version); is RUSTUP_TOOLCHAIN set?"
}

rust_is_complete() {
    local component
    for component; do cargo "${component#rust}" --version >/dev/null 2>&1 || return 1; done
    builds_for_wasm rustc
}

# Compiles an empty program, because the standard library for wasm may be installed, but for another release of Rust.
# `--test` also needs the library `test`, as the tests in the browser do.
builds_for_wasm() (
    folder=$(mktemp -d)
    trap 'rm -rf "$folder"' EXIT
    "$1" - --test --crate-name probe --target "$wasm" --out-dir "$folder" </dev/null >/dev/null 2>&1
)

bring_rustup_target() {
    have rustup && [ "${RUSTUP_AUTO_INSTALL:-1}" != 0 ] && rustup target add "$wasm" &&
        { [ $# = 0 ] || rustup component add "$@"; }
}

bring_another_rust() {
    local name
    # `choose_toolchain` would replace the user's own choice for this checkout.
    name=$(overrides | awk -F '\t' -v folder="$(pwd -P)" '$1 == folder { print $2 }')
    [[ -z $name || $name == kvs-zoo-* ]] ||
        die "your toolchain '$name' lacks $wasm, rustfmt or clippy; add them, or run 'rustup override unset' here."

    if builds_for_wasm "$conda_rust/bin/rustc" || install_conda_rust; then
        choose_toolchain kvs-zoo-conda "$conda_rust"
    elif have apt-get; then
        bring_debian_rust "$@"
    else
        die "no Rust here builds for $wasm; please install rustup, or micromamba, and run this again."
    fi
}

install_conda_rust() {
    local version=${conda_rust##*-} machine system=unknown-linux-gnu
    have micromamba || return 1
    machine=$(uname -m | sed s/arm64/aarch64/)
    [ "$(uname)" != Darwin ] || system=apple-darwin
    say "setup: installing Rust $version from conda-forge into $cache"
    # `--no-deps` leaves out conda's own C compiler. `--quiet` would hide the errors, too.
    micromamba create --yes --prefix "$conda_rust" --override-channels --channel conda-forge --no-deps \
        "rust=$version" "rust-std-$machine-$system=$version" "rust-std-$wasm=$version" &&
        builds_for_wasm "$conda_rust/bin/rustc"
}

# choose_toolchain NAME SYSROOT: makes rustup use a compiler in this checkout.
choose_toolchain() {
    have rustup || return 0
    [ "$(rustup run "$1" rustc --print sysroot 2>/dev/null)" = "$2" ] || rustup toolchain link "$1" "$2"
    rustup override set "$1" --path "$root"
}

# Prints rustup's overrides, each as a folder, a tab and a toolchain.
overrides() { rustup override list 2>/dev/null | sed -E $'s/( \\(not a directory\\))? *\t/\t/; s/ *$//' || true; }

remove_toolchains() {
    local name folder
    have rustup || return 0
    while IFS=$'\t' read -r folder name; do
        [[ $name != kvs-zoo-* ]] || rustup override unset --path "$folder"
    done < <(overrides)
    for name in $(rustup toolchain list | grep -o -E '^kvs-zoo-(conda|debian)'); do
        rustup toolchain uninstall "$name"
    done
}
