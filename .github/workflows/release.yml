name: Release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # The tests run programs of others, so they get no permission to publish.
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [gate, commands, exporter, kubernetes, race, rules]
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          fetch-depth: 0 # the tests of upgrades take earlier charts from the history
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.26"
          check-latest: true
          cache: false
      - run: make check-tag
        env:
          TAG: ${{ github.ref_name }}
      # The tests of the host and of the node need root.
      - run: tools/as-root.sh .ci/run ${{ matrix.part }}

  install:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          fetch-depth: 0 # the test of go install uses this clone as the module's origin
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.26"
          check-latest: true
          cache: false
      - run: make reproducible
      - run: make docker-test
      # This comes last, because it leaves files of root in Go's caches.
      - run: make deps test-release
        env:
          SUDO: sudo

  publish:
    needs: [test, install]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write # to create the release
      packages: write # to push the image and the chart
      id-token: write # to sign the attestations
      attestations: write # to store them
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.26"
          check-latest: true
          cache: false # a release is built from sources only
      - run: make release
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: .release/sha256sums.txt
      - id: image
        run: make publish-image
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.image.outputs.name }}
          subject-digest: ${{ steps.image.outputs.digest }}
          push-to-registry: true
          create-storage-record: false # it would need another permission, and no verification reads it
      # The release comes last, so that all to which it refers exists.
      - run: make publish-chart publish-files
        env:
          GH_TOKEN: ${{ github.token }}
