#!/usr/bin/env bash
# Builds the Docusaurus site of tests/docusaurus with the package of the built page, as an author would:
# scripts/lib/docusaurus.sh DIST FOLDER BASE_URL. The site is in FOLDER/build.
set -euo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
dist=$(cd "$1" && pwd)
mkdir -p "$2"
cd "$2"
rm -rf docs static package node_modules/kvs-zoo node_modules/.cache package-lock.json
cp -r "$repository/tests/docusaurus/." .
"$repository/scripts/package" "$dist" "$PWD/package"
site=$PWD
tarball=$site/$(npm pack --silent ./package)
(cd "$repository" && cargo tools npm install --prefix "$site" "$tarball")
cp node_modules/kvs-zoo/stores/copies.rs docs
# The HTML of the command has to be valid MDX.
npx kvs-zoo draw static/runs/crash.kvs >docs/drawn.mdx
BASE_URL=$3 npx docusaurus build
