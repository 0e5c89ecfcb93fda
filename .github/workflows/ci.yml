# Runs the gate on each push, and all steps each night. docs/internals/testing.md describes both.
name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      FULL_RUN: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    # .ci/run installs packages of Debian 12. The fault tests need network namespaces and mounts of
    # their own, and the tests of containers need a Docker engine that sees the same files.
    container:
      image: golang:1.27-bookworm
      options: --init --privileged --shm-size 2g
      volumes:
        - /var/lib/docker
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The compatibility checks build the earlier releases.
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Run the gate
        if: env.FULL_RUN == 'false'
        run: bash .ci/run
      - name: Start Docker
        if: env.FULL_RUN == 'true'
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends docker.io docker-compose
          setsid -f dockerd >/var/log/dockerd.log 2>&1
          timeout 60 sh -c 'until docker info >/dev/null 2>&1; do sleep 1; done'
      - name: Run all steps
        if: env.FULL_RUN == 'true'
        run: bash .ci/run all
