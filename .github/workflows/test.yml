name: Test

on:
  push:
    branches: [main]
  pull_request:
  # The workflow Release calls this one for a tag.
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

env:
  CARGO_INCREMENTAL: 0

jobs:
  tier1:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/cache
      - run: scripts/test
      - run: scripts/test doc readme

  tier2:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/cache
      - run: scripts/test tier2
        env:
          KVS_ZOO_SITE: https://${{ github.repository_owner }}.github.io/${{ github.event.repository.name }}/
          KVS_ZOO_REPORT: https://github.com/${{ github.repository }}/issues/new?title={title}&body={body}
      # Readers may have an older page open. Its files stay for 30 days.
      - uses: actions/cache@v4
        if: github.event_name == 'push'
        with:
          path: target/published
          key: published-${{ github.sha }}
          restore-keys: published-
      - name: Add the files of earlier pages
        if: github.event_name == 'push'
        run: |
          mkdir -p target/published
          find target/published -type f -mtime +30 -delete
          cp target/dist/*-*.* target/published/
          cp --no-clobber target/published/* target/dist/
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/dist
      - uses: actions/upload-artifact@v4
        if: github.ref_type == 'tag'
        with:
          name: package
          path: target/package

  # Licenses, sources and known vulnerabilities of all dependencies: see `.cargo/deny.toml`.
  dependencies:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          arguments: --workspace

  # The page of `main` or of a release, after both tiers of tests have passed.
  publish:
    if: github.event_name == 'push'
    needs: [tier1, tier2, dependencies]
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
