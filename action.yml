# There is no release to install yet, so this action has never run.
name: Set up provender
description: Installs a release of provender and keeps its package cache between runs
inputs:
  version:
    description: The release to install, such as `1.2.3`
    required: true
  cache:
    description: >-
      Whether to restore and save the package cache. To keep it small, end the job with
      `provender cache gc --unused-for 2h --max-size 2GiB`.
    default: "true"
runs:
  using: composite
  steps:
    - name: Download and check the release
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
        # With `uses: ./`, the action has no repository of its own.
        GH_REPO: ${{ github.action_repository || github.repository }}
        VERSION: ${{ inputs.version }}
      run: |
        format=tar.gz
        case $RUNNER_OS-$RUNNER_ARCH in
          Linux-X64) target=x86_64-unknown-linux-musl ;;
          Linux-ARM64) target=aarch64-unknown-linux-musl ;;
          macOS-X64) target=x86_64-apple-darwin ;;
          macOS-ARM64) target=aarch64-apple-darwin ;;
          Windows-X64) target=x86_64-pc-windows-msvc format=zip ;;
          *) echo "::error::provender has no release for $RUNNER_OS on $RUNNER_ARCH"; exit 1 ;;
        esac
        version=${VERSION#v}
        name=provender-$version-$target
        cd "$RUNNER_TEMP"
        gh release download "v$version" --pattern "$name.$format" --clobber
        gh attestation verify "$name.$format" --repo "$GH_REPO"
        if [ "$format" = zip ]; then 7z x -y "$name.zip"; else tar -xzf "$name.tar.gz"; fi
        echo "$RUNNER_TEMP/$name" >>"$GITHUB_PATH"
        echo "PROVENDER_CACHE_DIR=$RUNNER_TEMP/provender-cache" >>"$GITHUB_ENV"
    - if: inputs.cache == 'true'
      uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ runner.temp }}/provender-cache
        key: provender-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('**/.terraform.lock.hcl', '**/.provender.lock.hcl') }}
        restore-keys: provender-${{ runner.os }}-${{ runner.arch }}-
