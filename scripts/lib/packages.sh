#!/usr/bin/env bash
# Installs the packages from npm that the page is built with, and those of its editor. Prints their folder.
set -euo pipefail

sources=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../kvs-web" && pwd)
# Beside the other tools, so that the next clone finds the packages there.
home=${CARGO_HOME:-$HOME/.cargo}/kvs-zoo-editor-$(cksum <"$sources/package-lock.json" | cut -d ' ' -f 1)

if [ ! -e "$home/node_modules/.bin/esbuild" ]; then
    mkdir -p "$home"
    cp "$sources/package.json" "$sources/package-lock.json" "$home/"
    (cd "$home" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >&2)
fi
echo "$home/node_modules"
