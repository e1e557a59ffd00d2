#!/usr/bin/env bash
# Installs the packages from npm that the page is built with, and those of its editor. Prints their folder.

# shellcheck source=scripts/lib/common.sh
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

if [ ! -e "$esbuild" ]; then
    mkdir -p "$page_packages"
    cp kvs-web/package.json kvs-web/package-lock.json "$page_packages/"
    (cd "$page_packages" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >&2)
fi
echo "$page_packages/node_modules"
