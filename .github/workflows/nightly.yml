name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    name: ${{ matrix.pattern }}
    runs-on: ubuntu-latest
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        pattern: [.test.ts, node24, packages, release, fuzz, chaos, soak]
    steps:
      - uses: actions/checkout@v5
      - run: docker compose --file tests/compose.yaml run --rm --env CI tests npm run test:nightly "$PATTERN"
        env:
          PATTERN: ${{ matrix.pattern }}

  coverage:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: pnpm/action-setup@v4
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: pnpm install --frozen-lockfile && pnpm build && pnpm test:coverage
      - uses: actions/upload-artifact@v4
        with:
          name: coverage
          path: coverage
