# shellcheck shell=bash disable=SC2154
# The last resort of rust.sh: Debian's compiler, with a standard library for wasm that is built from its source.

debian_rustlib=/usr/lib/rustlib
debian_rustc=/usr/bin/rustc
debian_cargo=/usr/bin/cargo

bring_debian_rust() {
    install_missing rustc-web cargo-web rust-web-src
    # Debian's packages of rustfmt and clippy have other names than rustup's components.
    [ $# = 0 ] || install_missing rustfmt-web rust-web-clippy
    builds_for_wasm $debian_rustc || bring_debian_std
    choose_toolchain kvs-zoo-debian /usr
}

install_missing() { dpkg --status "$@" >/dev/null 2>&1 || install_packages "$@"; }

bring_debian_std() {
    local work=$root/target/debian-std
    ! dpkg --search "$debian_rustlib/$wasm" >/dev/null 2>&1 ||
        die "a package owns $debian_rustlib/$wasm, but $debian_rustc can't use it; please install rustup."
    bring_debian_linker
    make_empty_crate "$work"
    say "setup: building the standard library for $wasm, to place it in $debian_rustlib as root"
    build_debian_std "$work"
    place_debian_std "$work"
    rm -rf "$work"
}

# rustc looks for its own `rust-lld`. Debian has the same program under the name of LLVM's version.
bring_debian_linker() {
    local llvm host
    llvm=$($debian_rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
    host=$($debian_rustc -vV | sed -n 's/^host: //p')
    [ ! -e "$debian_rustlib/$host/bin/rust-lld" ] || return 0
    install_missing "lld-$llvm"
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
        $debian_cargo build -q --release -Zbuild-std=std,panic_abort,test --target "$wasm" --target-dir target
)

# Moved into place as a whole, so that an interruption leaves nothing half done.
place_debian_std() {
    local new=$1/new
    mkdir -p "$new/lib"
    cp "$1/target/$wasm/release/deps"/*.rlib "$new/lib/"
    rm "$new/lib"/libempty-*.rlib
    as_root chown -R root "$new"
    as_root rm -rf "${debian_rustlib:?}/$wasm"
    as_root mv "$new" "$debian_rustlib/$wasm"
}
