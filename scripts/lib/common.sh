# shellcheck shell=bash disable=SC2034
# Sourced by every script: paths, and functions that print messages.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$root"
cargo_home=${CARGO_HOME:-$HOME/.cargo}
wasm=wasm32-unknown-unknown

if [ "$(uname)" = Darwin ]; then caches=$HOME/Library/Caches; else caches=${XDG_CACHE_HOME:-$HOME/.cache}; fi
# The folder of our tools, as in scripts/tools/src/cache.rs.
cache=$caches/kvs-zoo
axe_home=$cache/axe-core-4.14.1
prettier_home=$cache/prettier-3.10.3
conda_rust=$cache/conda-rust-1.96.0

say() { printf '%s\n' "$*"; }

# Prints one sentence that says what is missing or wrong, and exits with 1.
die() {
    printf 'scripts/%s: %s\n' "${0##*/}" "$*" >&2
    exit 1
}

have() { command -v "$1" >/dev/null 2>&1; }

# Prints a tool's version. Prints nothing if the tool is missing.
version_of() { "$1" --version 2>/dev/null | grep -o -E '[0-9]+(\.[0-9]+)*' | head -n 1 || true; }

# Our tools come first only inside the scripts.
export PATH="$cache/bin:$cargo_home/bin:$PATH"
# Without rustup, nothing else would select the compiler that `scripts/setup` has taken from conda-forge.
have rustup || PATH=$conda_rust/bin:$PATH
export TRUNK_SKIP_VERSION_CHECK=true
