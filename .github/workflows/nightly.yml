# Runs `make test-full` with the long searches, on fresh seeds, and the tests that
# need only Python with the newest libraries.
# A failure opens an issue, or adds a comment to the one that is open.
# Add a shard when one takes more than 30 minutes.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  shard:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
    uses: ./.github/workflows/debian.yml
    with:
      args: test-full SHARD=${{ matrix.shard }}/${{ strategy.job-total }} ARGS=--long

  # The newest release of every dependency.
  newest:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: make test
      - run: make test-system ARGS="-m system"
      - run: make test-system ARGS="tests/systems/test_lab.py tests/labctl/api"

  report:
    needs: [shard, newest]
    # A job that times out is "cancelled".
    if: always() && (needs.shard.result != 'success' || needs.newest.result != 'success')
    runs-on: ubuntu-latest
    permissions:
      issues: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      TITLE: The nightly tests fail
      BODY: >-
        ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
        did not pass at ${{ github.sha }}. In its log, the section `replay` of each failure
        has the command that repeats it at that commit.
    steps:
      - run: |
          issue=$(gh issue list --search "\"$TITLE\" in:title" --json number --jq '.[0].number // empty')
          if [ -n "$issue" ]; then
            gh issue comment "$issue" --body "$BODY"
          else
            gh issue create --title "$TITLE" --body "$BODY"
          fi
