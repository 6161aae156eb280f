# A tag such as v1.2.3 publishes that version on PyPI and on the release page.
# It needs the environment `pypi` in the repository's settings, and a trusted publisher at
# https://pypi.org/manage/account/publishing/ with the project quorumlab, this repository,
# this workflow and that environment.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash # with pipefail
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - name: Refuse a tag that differs from the version
        run: |
          version=$(python -c 'import node; print(node.VERSION)')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but node/__init__.py has $version; correct one, and tag again"
            exit 1
          fi
      - name: Build the source package, and the wheel from it
        run: |
          export QUORUMLAB_REPOSITORY="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          pipx run --spec build pyproject-build
      - name: Try the wheel outside the checkout
        run: |
          python -m venv "$RUNNER_TEMP/venv"
          source "$RUNNER_TEMP/venv/bin/activate"
          pip install --quiet dist/*.whl
          cd "$RUNNER_TEMP"
          labctl up --runtime docker
          labctl kill 2 | tee kill.txt
          grep --quiet "quorum: yes (2/3 voters)" kill.txt
          labctl down --yes
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist

  # The jobs that may publish run none of the project's code.
  pypi:
    needs: build
    runs-on: ubuntu-latest
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1

  release-page:
    needs: pypi
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - run: >-
          gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag
          --notes "[Changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)"
        env:
          GH_TOKEN: ${{ github.token }}
