name: Release

# ../RELEASING.md says what the owner of the repository must set.
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  CARGO_INCREMENTAL: 0

jobs:
  # Nothing is published unless the tag is that of the version, and each crate compiles from its package.
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - run: scripts/prepare-release "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$GITHUB_REF_NAME"
      - run: cargo publish --workspace --allow-dirty --dry-run

  binaries:
    needs: check
    strategy:
      matrix:
        include:
          - { os: ubuntu-24.04, container: "rust:bookworm", target: x86_64-unknown-linux-gnu }
          - { os: ubuntu-24.04-arm, container: "rust:bookworm", target: aarch64-unknown-linux-gnu }
          - { os: macos-latest, target: aarch64-apple-darwin }
    runs-on: ${{ matrix.os }}
    # A program needs a C library as new as the one that it was built with. Debian 12's is older than the runner's.
    container: ${{ matrix.container }}
    timeout-minutes: 45
    env:
      NAME: kvs-${{ github.ref_name }}-${{ matrix.target }}
    steps:
      - uses: actions/checkout@v4
      - run: cargo build --release --locked --package kvs-cli
      - run: target/release/kvs draw raft >/dev/null
      - run: |
          mkdir "$NAME"
          cp target/release/kvs LICENSE-* "$NAME"
          tar -czf "$NAME.tar.gz" "$NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: binary-${{ matrix.target }}
          path: kvs-*.tar.gz

  # Runs both tiers of tests, publishes the site, and keeps the tested package for JavaScript.
  site:
    needs: binaries
    uses: ./.github/workflows/test.yml
    permissions:
      contents: read
      pages: write
      id-token: write

  npm:
    needs: site
    runs-on: ubuntu-latest
    environment: release
    # npm trusts this workflow, so there is no token that could expire.
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: package
      # Its npm is new enough for trusted publishing.
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm pkg set "repository=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm publish

  crates:
    needs: site
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: release
    steps:
      - uses: actions/checkout@v4
      - run: scripts/prepare-release "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$GITHUB_REF_NAME"
      # The job `check` has compiled them.
      - run: cargo publish --workspace --allow-dirty --no-verify
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}

  github:
    needs: [npm, crates]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: binary-*
          merge-multiple: true
      - run: |
          sha256sum kvs-*.tar.gz >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" kvs-*.tar.gz SHA256SUMS --verify-tag \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
