# Publishes the lab in a browser, and the manual under docs/.  In the repository's
# settings, under Pages, choose "GitHub Actions" as the source.
# A fork must enable Actions first.
name: pages

on:
  workflow_run:
    workflows: [tests]
    types: [completed]
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency: pages

jobs:
  build:
    # A pull request from a fork's main is not a push, and must not be published.
    if: >-
      github.event_name == 'workflow_dispatch' ||
      (github.event.workflow_run.conclusion == 'success' && github.event.workflow_run.event == 'push')
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ github.event.workflow_run.head_sha || github.sha }}
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - if: github.event_name == 'workflow_dispatch'
        run: make test
      - run: pip install ".[docs]"
      - run: labctl site public
      - id: pages
        uses: actions/configure-pages@v5
      - name: Give the preview image its full address, which link previews need
        run: sed -i "s|content=\"preview.png\"|content=\"$SITE_URL/preview.png\"|" public/index.html
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
      - run: mkdocs build --site-dir public/docs
        env:
          NO_MKDOCS_2_WARNING: "1"
          QUORUMLAB_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: public

  deploy:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
