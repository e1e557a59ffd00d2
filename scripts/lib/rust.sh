# shellcheck shell=bash disable=SC2154
# Provides a Rust that builds for wasm whenever it is called in this checkout. The first of these that works is used:
#
# 1. the installed one;
# 2. rustup adds the target, unless it was told not to fetch parts by itself (RUSTUP_AUTO_INSTALL=0);
# 3. conda-forge's build of the official compiler, if micromamba is installed;
# 4. Debian's compiler, with a standard library for wasm that is built from its source. This one needs root.
#
# To rustup, 3 and 4 become the toolchains `kvs-zoo-conda` and `kvs-zoo-debian`, which it uses in this checkout only.

wasm=wasm32-unknown-unknown
debian_rustlib=/usr/lib/rustlib
debian_rustc=/usr/bin/rustc
debian_cargo=/usr/bin/cargo

# plan_rust rustfmt clippy: with these components of rustup.
plan_rust() {
    # Otherwise, rustup would install what rust-toolchain.toml lists before the plan is printed.
    if RUSTUP_AUTO_INSTALL=0 rust_is_complete "$@"; then
        check_rust_version
        return
    fi
    plan "add the target $wasm${*:+ and the components $*} with rustup, or else install another Rust
    for this checkout: conda-forge's into $cache, or as a last resort Debian's into /usr" set_up_rust "$@"
}

plan_toolchain_removal() {
    local name folder
    have rustup || return 0
    while IFS=$'\t' read -r folder name; do
        if [[ $name == kvs-zoo-* ]]; then
            plan "remove rustup's override for $folder" rustup override unset --path "$folder"
        fi
    done < <(overrides)
    for name in $(rustup toolchain list | grep -o -E '^kvs-zoo-(conda|debian)'); do
        plan "unlink the toolchain $name" rustup toolchain uninstall "$name"
    done
}

# Prints rustup's overrides, each as a folder, a tab and a toolchain.
overrides() { rustup override list 2>/dev/null | sed -E $'s/( \\(not a directory\\))? *\t/\t/; s/ *$//'; }

set_up_rust() {
    rust_is_complete "$@" || bring_rust "$@"
    rust_is_complete "$@" ||
        die "a Rust for $wasm was set up, but the one in use here is $(rustc --version); is RUSTUP_TOOLCHAIN set?"
    check_rust_version
}

rust_is_complete() {
    local component
    for component; do cargo "${component#rust}" --version >/dev/null 2>&1 || return 1; done
    builds_for_wasm rustc
}

# Compiles an empty program, because the standard library for wasm may be installed, but for another release of Rust.
# `--test` also needs the library `test`, as the tests in the browser do.
builds_for_wasm() (
    # A folder of its own, because `scripts/serve` and `scripts/test` may start at the same time.
    folder=$(mktemp -d)
    trap 'rm -rf "$folder"' EXIT
    "$1" - --test --crate-name probe --target "$wasm" --out-dir "$folder" </dev/null >/dev/null 2>&1
)

bring_rust() {
    if bring_rustup_target "$@"; then return 0; fi
    check_override
    if bring_conda_rust; then return 0; fi
    have apt-get || die "no Rust here builds for $wasm; please install rustup, or micromamba, and run this again."
    bring_debian_rust "$@"
}

# Stops if the user has chosen a toolchain for this checkout, because `choose_toolchain` would replace that choice.
check_override() {
    local name
    have rustup || return 0
    name=$(overrides | awk -F '\t' -v folder="$(pwd -P)" '$1 == folder { print $2 }')
    [[ -z $name || $name == kvs-zoo-* ]] ||
        die "your toolchain '$name' lacks $wasm, rustfmt or clippy; add them, or run 'rustup override unset' here."
}

bring_rustup_target() {
    have rustup && [ "${RUSTUP_AUTO_INSTALL:-1}" != 0 ] &&
        attempt "add the target $wasm by rustup" rustup target add "$wasm" &&
        { [ $# = 0 ] || attempt "add $* by rustup" rustup component add "$@"; }
}

bring_conda_rust() {
    builds_for_wasm "$conda_rust/bin/rustc" || install_conda_rust || return 1
    choose_toolchain kvs-zoo-conda "$conda_rust"
}

install_conda_rust() {
    local version=$conda_rust_version host
    have micromamba || return 1
    case $(uname -s)-$(uname -m) in
    Linux-*) host=$(uname -m)-unknown-linux-gnu ;;
    Darwin-arm64) host=aarch64-apple-darwin ;;
    Darwin-x86_64) host=x86_64-apple-darwin ;;
    *) return 1 ;;
    esac
    attempt "install Rust $version from conda-forge" \
        from_conda_forge "$conda_rust" "rust=$version" "rust-std-$host=$version" "rust-std-$wasm=$version" &&
        hash -r && builds_for_wasm "$conda_rust/bin/rustc"
}

# choose_toolchain NAME SYSROOT: makes rustup use a compiler in this checkout.
choose_toolchain() {
    have rustup || return 0
    [ "$(rustup run "$1" rustc --print sysroot 2>/dev/null)" = "$2" ] ||
        quietly "make this Rust known to rustup as the toolchain '$1'" rustup toolchain link "$1" "$2"
    quietly "choose the toolchain '$1' for this checkout" rustup override set "$1" --path "$root"
}

check_rust_version() {
    local wanted found
    wanted=$(sed -n 's/^rust-version *= *"\(.*\)"/\1/p' Cargo.toml)
    found=$(version_of rustc)
    at_least "$found" "$wanted" ||
        die "rustc $found is older than $wanted, which this workspace needs; please update it (rustup update)."
}

# --- The last resort: Debian ------------------------------------------------------------------------------------------

bring_debian_rust() {
    need_debian "Rust from Debian" rustc-web cargo-web rust-web-src
    # Debian's packages of rustfmt and clippy have other names than rustup's components.
    [ $# = 0 ] || need_debian "rustfmt and clippy from Debian" rustfmt-web rust-web-clippy
    install_what_is_needed
    builds_for_wasm $debian_rustc || bring_debian_std
    choose_toolchain kvs-zoo-debian /usr
}

need_debian() {
    local what=$1
    shift
    dpkg --status "$@" >/dev/null 2>&1 || need "$what" "$@"
}

bring_debian_std() {
    local work=$logs/std
    ! dpkg --search "$debian_rustlib/$wasm" >/dev/null 2>&1 ||
        die "a package owns $debian_rustlib/$wasm, but $debian_rustc can't use it; please install rustup."
    ask_for_root "place the standard library for $wasm beside Debian's compiler"
    bring_debian_linker
    make_empty_crate "$work"
    quietly "build the standard library for $wasm (about a minute)" build_debian_std "$work"
    quietly "place the standard library for $wasm" place_debian_std "$work"
    rm -rf "$work"
}

# rustc looks for its own `rust-lld`. Debian has the same program under the name of LLVM's version.
bring_debian_linker() {
    local llvm host
    llvm=$($debian_rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
    host=$($debian_rustc -vV | sed -n 's/^host: //p')
    [ ! -e "$debian_rustlib/$host/bin/rust-lld" ] || return 0
    need_debian "LLVM's linker" "lld-$llvm"
    install_what_is_needed
    as_root mkdir -p "$debian_rustlib/$host/bin"
    as_root ln -sf "/usr/bin/lld-$llvm" "$debian_rustlib/$host/bin/rust-lld"
}

make_empty_crate() {
    rm -rf "$1"
    mkdir -p "$1/src"
    printf '[package]\nname = "empty"\nversion = "0.0.0"\nedition = "2024"\n[workspace]\n' >"$1/Cargo.toml"
    touch "$1/src/lib.rs"
}

# RUSTC: otherwise, cargo uses rustup's compiler. RUSTC_BOOTSTRAP: allows the unstable option -Zbuild-std in Debian's
# stable release.
# `test`: for wasm-bindgen-test. Bitcode: for link-time optimization. Unwind tables: not used on wasm.
build_debian_std() (
    cd "$1" && env -u CARGO_BUILD_TARGET -u RUSTUP_TOOLCHAIN RUSTC=$debian_rustc RUSTC_BOOTSTRAP=1 \
        RUSTFLAGS="-Cembed-bitcode=yes -Cforce-unwind-tables=no" \
        $debian_cargo build --release -Zbuild-std=std,panic_abort,test --target "$wasm" --target-dir target
)

# Moved into place as a whole, so that an interruption leaves nothing half done.
place_debian_std() {
    local new=$1/new
    mkdir -p "$new/lib" &&
        cp "$1/target/$wasm/release/deps"/*.rlib "$new/lib/" &&
        rm "$new/lib"/libempty-*.rlib &&
        as_root chown -R root "$new" &&
        as_root rm -rf "${debian_rustlib:?}/$wasm" &&
        as_root mv "$new" "$debian_rustlib/$wasm"
}
