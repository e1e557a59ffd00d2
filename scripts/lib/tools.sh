# shellcheck shell=bash disable=SC2154
# The programs that build and test the page. They go where cargo puts programs, so that the next clone finds them there.
# A tool that is missing comes from the first of these that has it: its official build on GitHub (prebuilt.txt),
# conda-forge, or cargo, which compiles it.

trunk_version=0.21.14
wasm_pack_version=0.15.1
mdbook_version=0.5.4
# The oldest versions that work. conda-forge has these.
oldest_wasm_pack_version=0.14.0
oldest_mdbook_version=0.5.2
geckodriver_version=0.37.1
cargo_deny_version=0.19.0
binaryen_version=132
# Older ones cannot read what rustc emits today (the instruction table.fill).
oldest_binaryen_version=123

releases=https://github.com
prebuilt=scripts/lib/prebuilt.txt
tools_target=$logs/tools

# What serving the page needs.
set_up_trunk() {
    set_up_wasm_bindgen
    # Without the features for TLS and for finding newer versions: trunk only serves pages on this machine.
    at_least "$(version_of trunk)" "$trunk_version" ||
        install_tool "trunk@$trunk_version" trunk --locked --no-default-features
    # Without the features for serving books.
    at_least "$(version_of mdbook)" "$oldest_mdbook_version" ||
        install_tool "mdbook@$mdbook_version" mdbook --locked --no-default-features --features search
}

# wasm-bindgen works only with the library of exactly the same version.
set_up_wasm_bindgen() {
    local version
    version=$(locked_version wasm-bindgen)
    [ "$(version_of wasm-bindgen)" != "$version" ] || return 0
    ! download_tool "wasm-bindgen-cli@$version" "wasm-bindgen wasm-bindgen-test-runner" || return 0
    # The whole package takes three times as long to compile as the part that trunk calls.
    quietly "install wasm-bindgen (about a minute)" cargo_install --force --path scripts/wasm-bindgen
    install scripts/wasm-bindgen/wasm-bindgen-test-runner "$cargo_home/bin/"
}

# What the tests need as well.
set_up_test_tools() {
    at_least "$(version_of wasm-pack)" "$oldest_wasm_pack_version" ||
        install_tool "wasm-pack@$wasm_pack_version" wasm-pack --locked
}

# What Firefox is driven with. Any version will do.
set_up_geckodriver() {
    have geckodriver || install_tool "geckodriver@$geckodriver_version" geckodriver --locked
}

set_up_cargo_deny() {
    have cargo-deny || install_tool "cargo-deny@$cargo_deny_version" cargo-deny --locked
}

# The version of a crate in the lock file.
locked_version() {
    awk -v name="\"$1\"" \
        '$1 == "name" { found = $3 == name } found && $1 == "version" { gsub("\"", "", $3); print $3; exit }' Cargo.lock
}

# install_tool trunk@0.21.14 "PROGRAM…" OPTION…: downloads the programs, or has cargo compile them with these options.
install_tool() {
    local tool=$1 programs=$2
    shift 2
    download_tool "$tool" "$programs" || link_from_conda_forge "${tool%@*}" || compile_tool "$@" "$tool"
}

# Prints the versions of a tool that can be taken from conda-forge. Returns 1 for a tool that isn't there.
conda_package() {
    case $1 in
    trunk) say "trunk>=$trunk_version" ;;
    wasm-pack) say "wasm-pack>=$oldest_wasm_pack_version" ;;
    mdbook) say "mdbook>=$oldest_mdbook_version" ;;
    geckodriver | cargo-deny) say "$1" ;;
    *) return 1 ;;
    esac
}

# Returns 1 if conda-forge has no build that runs here.
link_from_conda_forge() {
    local package prefix=$cargo_home/conda-$1
    have micromamba && package=$(conda_package "$1") &&
        attempt "install $1 from conda-forge" from_conda_forge "$prefix" "$package" &&
        "$prefix/bin/$1" --version >/dev/null 2>&1 &&
        mkdir -p "$cargo_home/bin" && ln -sf "$prefix/bin/$1" "$cargo_home/bin/$1"
}

# Returns 1 if there is no such download.
download_tool() {
    local sum path work=$logs/download program
    read -r _ _ sum path < <(grep "^$1 $(uname -s)-$(uname -m) " "$prebuilt") || return 1
    have curl || return 1
    rm -rf "$work"
    mkdir -p "$work" "$cargo_home/bin"
    if ! attempt "download $1" curl --silent --show-error --fail --location --connect-timeout 10 --retry 1 \
        --output "$work/archive" "$releases/$path"; then
        say "setup: $1 can't be downloaded, so it has to come from elsewhere."
        return 1
    fi
    if [ "$(sha256 "$work/archive")" != "$sum" ]; then
        say "setup: the download of $1 has another checksum than scripts/lib/prebuilt.txt expects, so it is not used."
        return 1
    fi
    tar -xzf "$work/archive" -C "$work" || return 1
    for program in $2; do
        mv "$(find "$work" -type f -name "$program")" "$work/$program.new" && chmod +x "$work/$program.new" || return 1
        # It may have been built for a newer system.
        "$work/$program.new" --version >/dev/null 2>&1 || return 1
    done
    for program in $2; do mv "$work/$program.new" "$cargo_home/bin/$program"; done
    rm -rf "$work"
}

sha256() {
    if have sha256sum; then sha256sum "$1"; else shasum -a 256 "$1"; fi | cut -d ' ' -f 1
}

# Compiles without optimization, which is faster. These tools have little to do.
compile_tool() {
    CARGO_PROFILE_RELEASE_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_LTO=off CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 \
        quietly "install ${*: -1} (some minutes)" cargo_install "$@"
}

cargo_install() { env -u CARGO_BUILD_TARGET -u RUSTFLAGS CARGO_TARGET_DIR="$tools_target" cargo install "$@"; }

wasm_opt_is_recent() { at_least "$(version_of wasm-opt)" "$oldest_binaryen_version"; }

# From npm, since distributions are years behind and cargo's package is, too.
set_up_wasm_opt() {
    local link=$cargo_home/bin/wasm-opt home=$cargo_home/binaryen-$binaryen_version
    ! wasm_opt_is_recent || return 0
    [ -L "$link" ] || [ ! -e "$link" ] ||
        die "$link is older than version $oldest_binaryen_version; please remove it (cargo uninstall wasm-opt), then run this again."
    install_from_npm "$home" "binaryen@$binaryen_version"
    ln -sf "$home/node_modules/.bin/wasm-opt" "$link"
    wasm_opt_is_recent || die "wasm-opt $binaryen_version does not run with Node.js $(version_of node)."
}

# The accessibility checker of the end-to-end tests, and the formatter of JavaScript and CSS.
set_up_npm_tools() {
    [ -e "$axe" ] || install_from_npm "$axe_home" "axe-core@$axe_version"
    [ -e "$prettier" ] || install_from_npm "$prettier_home" "prettier@$prettier_version"
}

install_from_npm() { quietly "install $2" npm install --prefix "$1" --no-audit --no-fund "$2"; }

remind_of_path() {
    [ "$(PATH=$path_of_the_user command -v trunk)" = "$(command -v trunk)" ] ||
        say "setup: to type trunk by hand, put $cargo_home/bin first on your PATH."
    [ "$(command -v rustc)" != "$conda_rust/bin/rustc" ] ||
        say "setup: to type cargo by hand, put $conda_rust/bin first on your PATH."
}
