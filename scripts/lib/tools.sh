# shellcheck shell=bash disable=SC2154
# The programs that build and test the page. If the user has none in a version that works, ours goes into the cache.
# A tool that is missing comes from the first of these that has it: its official build on GitHub (prebuilt.txt),
# conda-forge, or cargo, which compiles it.

trunk_version=0.21.14
wasm_pack_version=0.15.1
mdbook_version=0.5.4
nextest_version=0.9.132
# The oldest versions that work. conda-forge has these.
oldest_wasm_pack_version=0.14.0
oldest_mdbook_version=0.5.2
oldest_nextest_version=0.9.100
geckodriver_version=0.37.1
cargo_deny_version=0.19.0

releases=https://github.com
prebuilt=scripts/lib/prebuilt.txt
tools_target=$logs/tools

# What serving the page needs.
plan_serving_tools() {
    if ! user_has_exactly wasm-bindgen "$bindgen_version"; then
        [ -e "$bindgen_home/bin/wasm-bindgen-test-runner" ] || plan_install wasm-bindgen install_wasm_bindgen
        plan_link "$bindgen_home/bin/wasm-bindgen" "$trunk_cache/wasm-bindgen-$bindgen_version/wasm-bindgen"
        plan_link "$bindgen_home/bin" "$wasm_pack_cache/wasm-bindgen-cargo-install-$bindgen_version"
    fi
    # Without the features for TLS and for finding newer versions: trunk only serves pages on this machine.
    at_least "$(version_of trunk)" "$trunk_version" || plan_tool "trunk@$trunk_version" --no-default-features
    plan_path_link trunk
    # Without the features for serving books.
    at_least "$(version_of mdbook)" "$oldest_mdbook_version" ||
        plan_tool "mdbook@$mdbook_version" --no-default-features --features search
    [ -e "$esbuild" ] || plan_install "the page's npm packages" quietly "install npm packages" scripts/lib/packages.sh
}

# What the tests and a release build need as well.
plan_test_tools() {
    at_least "$(version_of cargo-nextest)" "$oldest_nextest_version" || plan_tool "cargo-nextest@$nextest_version"
    at_least "$(version_of wasm-pack)" "$oldest_wasm_pack_version" || plan_tool "wasm-pack@$wasm_pack_version"
    plan_path_link wasm-pack
    if ! user_has_exactly wasm-opt "$binaryen_version"; then
        our_wasm_opt_runs || plan_install wasm-opt install_wasm_opt
        plan_link "$binaryen_bin/wasm-opt" "$trunk_cache/wasm-opt-version_$binaryen_version/bin/wasm-opt"
    fi
    # The accessibility checker of the end-to-end tests, and the formatter of JavaScript and CSS.
    [ -e "$axe" ] || plan_install axe-core install_from_npm "$axe_home" "axe-core@$axe_version"
    [ -e "$prettier" ] || plan_install prettier install_from_npm "$prettier_home" "prettier@$prettier_version"
}

# What Firefox is driven with. Any version will do.
plan_geckodriver() { have geckodriver || plan_tool "geckodriver@$geckodriver_version"; }

plan_cargo_deny() { have cargo-deny || plan_tool "cargo-deny@$cargo_deny_version"; }

# user_has_exactly PROGRAM VERSION: whether both the plain commands and the scripts find this version on their PATH.
user_has_exactly() { [ "$(version_of "$(typed_program "$1")")" = "$2" ] && [ "$(version_of "$1")" = "$2" ]; }

# plan_install NAME command…
plan_install() { plan "install $1 into $cache" "${@:2}"; }

# plan_tool trunk@0.21.14 OPTION…
plan_tool() { plan_install "${1%@*}" install_tool "$@" --locked; }

install_wasm_bindgen() {
    local bin=$bindgen_home/bin
    ! download_tool "wasm-bindgen-cli@$bindgen_version" "wasm-bindgen wasm-bindgen-test-runner" "$bin" || return 0
    # The whole package takes three times as long to compile as the part that trunk calls.
    quietly "install wasm-bindgen (about a minute)" cargo_install "$bindgen_home" --path scripts/wasm-bindgen
    install scripts/wasm-bindgen/wasm-bindgen-test-runner "$bin/"
}

# install_tool trunk@0.21.14 OPTION…: downloads the program, or has cargo compile it with these options.
install_tool() {
    local tool=$1 program=${1%@*}
    shift
    download_tool "$tool" "$program" "$cache/bin" || link_from_conda_forge "$program" || compile_tool "$@" "$tool"
}

# Prints the versions of a tool that can be taken from conda-forge. Returns 1 for a tool that isn't there.
conda_package() {
    case $1 in
    trunk) say "trunk>=$trunk_version" ;;
    wasm-pack) say "wasm-pack>=$oldest_wasm_pack_version" ;;
    mdbook) say "mdbook>=$oldest_mdbook_version" ;;
    cargo-nextest) say "cargo-nextest>=$oldest_nextest_version" ;;
    geckodriver | cargo-deny) say "$1" ;;
    *) return 1 ;;
    esac
}

# Returns 1 if conda-forge has no build that runs here.
link_from_conda_forge() {
    local package prefix=$cache/conda-$1
    have micromamba && package=$(conda_package "$1") &&
        attempt "install $1 from conda-forge" from_conda_forge "$prefix" "$package" &&
        "$prefix/bin/$1" --version >/dev/null 2>&1 &&
        mkdir -p "$cache/bin" && ln -sf "$prefix/bin/$1" "$cache/bin/$1"
}

# download_tool trunk@0.21.14 "PROGRAM…" FOLDER: returns 1 if there is no such download.
download_tool() {
    local sum path work=$logs/download program
    read -r _ _ sum path < <(grep "^$1 $(uname -s)-$(uname -m) " "$prebuilt") || return 1
    have curl || return 1
    rm -rf "$work"
    mkdir -p "$work" "$3"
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
    for program in $2; do mv "$work/$program.new" "$3/$program"; done
    rm -rf "$work"
}

sha256() {
    if have sha256sum; then sha256sum "$1"; else shasum -a 256 "$1"; fi | cut -d ' ' -f 1
}

# Compiles without optimization, which is faster. These tools have little to do.
compile_tool() {
    CARGO_PROFILE_RELEASE_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_LTO=off CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 \
        quietly "install ${*: -1} (some minutes)" cargo_install "$cache" "$@"
}

# cargo_install FOLDER OPTION…: installs into FOLDER/bin, in place of an older version that we have put there.
cargo_install() {
    env -u CARGO_BUILD_TARGET -u RUSTFLAGS CARGO_TARGET_DIR="$tools_target" cargo install --force --root "$@"
}

our_wasm_opt_runs() { "$binaryen_bin/wasm-opt" --version >/dev/null 2>&1; }

# From npm, since distributions are years behind and cargo's package is, too.
install_wasm_opt() {
    install_from_npm "$binaryen_home" "binaryen@$binaryen_version"
    our_wasm_opt_runs || die "wasm-opt $binaryen_version does not run with Node.js $(version_of node)."
}

install_from_npm() { quietly "install $2" npm install --prefix "$1" --no-audit --no-fund "$2"; }
