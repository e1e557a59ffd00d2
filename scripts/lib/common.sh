# shellcheck shell=bash disable=SC2034
# Sourced by every script: paths, and functions that print messages, write logs and report errors.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$root"
cargo_home=${CARGO_HOME:-$HOME/.cargo}
logs=$root/target/setup

if [ "$(uname)" = Darwin ]; then caches=$HOME/Library/Caches; else caches=${XDG_CACHE_HOME:-$HOME/.cache}; fi
# All of our tools are in this folder, so that the next clone finds them, and no program of the user is replaced.
cache=$caches/kvs-zoo
# The command wasm-bindgen works only with the library of exactly the same version.
bindgen_version=$(sed -n '/^name = "wasm-bindgen"$/{n;s/version = "\(.*\)"/\1/p;}' Cargo.lock)
bindgen_home=$cache/wasm-bindgen-$bindgen_version
binaryen_version=$(sed -n 's/^wasm_opt = "version_\(.*\)"/\1/p' Trunk.toml)
binaryen_home=$cache/binaryen-$binaryen_version
binaryen_bin=$binaryen_home/node_modules/.bin
axe_version=4.14.1
axe_home=$cache/axe-core-$axe_version
axe=$axe_home/node_modules/axe-core/axe.min.js
prettier_version=3.10.3
prettier_home=$cache/prettier-$prettier_version
prettier=$prettier_home/node_modules/.bin/prettier
page_packages=$cache/page-$(cksum <kvs-web/package-lock.json | cut -d ' ' -f 1)
esbuild=$page_packages/node_modules/.bin/esbuild
conda_rust_version=1.96.0
conda_rust=$cache/conda-rust-$conda_rust_version

# Exported, because a script that another one calls gets the PATH below.
export KVS_ZOO_USER_PATH=${KVS_ZOO_USER_PATH:-$PATH}
# Our tools come first only inside the scripts.
tools_path=$cache/bin:$bindgen_home/bin:$binaryen_bin
export PATH="$tools_path:$cargo_home/bin:$PATH"
# Without rustup, nothing else would select the compiler that `scripts/setup` has taken from conda-forge.
command -v rustup >/dev/null 2>&1 || PATH=$conda_rust/bin:$PATH

# `scripts/setup` installs every tool in the right version, so trunk must neither download tools nor look for newer
# versions.
export TRUNK_OFFLINE=true

say() { printf '%s\n' "$*"; }

# Prints one sentence that says what is missing or wrong, and exits with 1.
die() {
    printf 'scripts/%s: %s\n' "${0##*/}" "$*" >&2
    exit 1
}

have() { command -v "$1" >/dev/null 2>&1; }

# at_least 0.21.14 0.21.2: whether the first version is not older than the second.
at_least() { [ "$(printf '%s\n%s\n' "$1" "$2" | sort -V | head -n 1)" = "$2" ]; }

# Prints a tool's version. Prints nothing if the tool is missing.
version_of() { "$1" --version 2>/dev/null | grep -o -E '[0-9]+(\.[0-9]+)*' | head -n 1 || true; }

# quietly "install trunk (some minutes)" command…: announces the work, and shows its output only if it fails.
quietly() {
    attempt "$@" || fail_with_log "${1% (*}" "$(log_of "$1")"
}

# Like `quietly`, but returns 1 if the command fails, so that the caller can try another source.
attempt() {
    local log
    log=$(log_of "$1")
    say "setup: $1 …"
    shift
    mkdir -p "$logs"
    "$@" >"$log" 2>&1 </dev/null
}

log_of() {
    local what=${1% (*}
    say "$logs/${what//[^A-Za-z0-9.]/-}.log"
}

# from_conda_forge FOLDER PACKAGE…: installs packages, without root. `--no-deps` leaves out conda's own C compiler.
from_conda_forge() {
    local prefix=$1
    shift
    micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge --no-deps "$@"
}

fail_with_log() {
    tail -n 15 "$2" >&2
    die "could not $1: $(likely_reason "$2") (everything it printed: ${2#"$root"/})."
}

likely_reason() {
    local network='resolv|unreachable|failed to connect|could not connect|connection (refused|reset)|timed? ?out'
    network="$network"'|ENOTFOUND|EAI_AGAIN|ECONNREFUSED|error sending request'
    if grep -q -i 'no space left\|enough free space' "$1"; then
        say "the disk is full"
    elif grep -q -i -E "$network" "$1"; then
        say "the network cannot be reached"
    elif grep -q -i 'certificate' "$1"; then
        say "the certificate of a server is not trusted here"
    elif grep -q -i 'permission denied\|read-only file system' "$1"; then
        say "a file or folder cannot be written"
    elif grep -q -i 'unable to locate package\|no installation candidate' "$1"; then
        say "the distribution has no such package"
    elif grep -q -i 'remove is disabled' "$1"; then
        say "it would remove installed packages, so install this by hand"
    else
        say "the lines above say why"
    fi
}
