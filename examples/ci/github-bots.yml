# Updates the lock files in a pull request of Dependabot or Renovate, and comments with what the upgrade breaks.
# Read "Renovate and Dependabot" in docs/guides/ci.md first: after this job's push, your checks get the repository's secrets.
#
# - Set the variables PROVENDER_GIT and PROVENDER_REV, as on that page. It also has the step for private git modules.
# - Install a GitHub App that may write the repository's contents, because a push with the job's own token does not start your checks.
#   Set the variable LOCK_APP_ID. Store its private key as LOCK_APP_KEY twice: as a secret for Actions, and for Dependabot.
# - For Renovate, add the job's author to renovate.json, or it stops rebasing:
#   "gitIgnoredAuthors": ["41898282+github-actions[bot]@users.noreply.github.com"]
on:
  pull_request:
    paths: ["**.tf", "**.tf.json", "**.tofu", "**.tofu.json", "**.hcl", "**.hcl.json"]
permissions: {}
# A run is not cancelled, since its own push starts the next one.
concurrency: provender-bots-${{ github.event.pull_request.number }}
defaults:
  run:
    shell: bash
env:
  GH_REPO: ${{ github.repository }}
  NUMBER: ${{ github.event.pull_request.number }}
jobs:
  # A bot also upgrades the actions of this file. So this job uses none, and decides whether the next one may have the key.
  select:
    if: >-
      contains(fromJSON('["dependabot[bot]", "renovate[bot]"]'), github.event.pull_request.user.login)
      && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-24.04
    permissions:
      pull-requests: read
    outputs:
      selected: ${{ steps.files.outputs.selected }}
    steps:
      - name: Skip a change of .github
        id: files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          found=$(gh api --paginate "repos/$GH_REPO/pulls/$NUMBER/files" \
            --jq '.[] | .filename, .previous_filename // empty | select(startswith(".github/"))')
          if [ -z "$found" ]; then echo selected=true >>"$GITHUB_OUTPUT"; fi

  lock:
    needs: select
    if: needs.select.outputs.selected == 'true'
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      pull-requests: write
    env:
      PROVENDER_TOOL: terraform
    steps:
      # This comes before the checkout, whose settings for Cargo could run a program.
      - uses: actions/cache@v6
        id: binary
        with:
          path: ~/.cargo/bin/provender
          key: binary-ubuntu-24.04-${{ vars.PROVENDER_REV }}
      - if: steps.binary.outputs.cache-hit != 'true'
        run: cargo install --locked --git ${{ vars.PROVENDER_GIT }} --rev ${{ vars.PROVENDER_REV }} provender
      - uses: actions/checkout@v7
        with:
          ref: ${{ github.event.pull_request.head.sha }}
          fetch-depth: 0
          # An empty submodule would look like a module without calls, whose lock entries can go.
          submodules: recursive
          persist-credentials: false

      - name: Lock and compare
        id: lock
        env:
          BASE: refs/remotes/origin/${{ github.base_ref }}
        run: |
          # Without these last words, Dependabot would stop rebasing the branch.
          subject='Update the lock files [dependabot skip]'
          # The run that has pushed this commit also writes the comment.
          if [ "$(git log -1 --format=%s)" = "$subject" ]; then exit 0; fi

          comment=$RUNNER_TEMP/comment.md
          log=$RUNNER_TEMP/provender.log
          fail() {
            cat "$log"
            # Markdown reads indented lines as plain text.
            { printf '**%s**, so nothing was pushed:\n\n' "$1"; sed 's/^/    /' "$log"; } >"$comment"
            echo result=failed >>"$GITHUB_OUTPUT"
            exit 0
          }

          provender lock --recursive >/dev/null 2>"$log" || fail 'Cannot update the lock files'

          result=current
          git ls-files -z --modified --others --exclude-standard -- \
            ':(glob)**/.terraform.lock.hcl' ':(glob)**/.provender.lock.hcl' |
            git update-index --add --remove -z --stdin
          if ! git diff --cached --quiet; then
            git -c user.name='github-actions[bot]' -c user.email='41898282+github-actions[bot]@users.noreply.github.com' \
              commit --quiet --message "$subject"
            result=changed
          fi

          provender diff "$BASE...HEAD" --format markdown >"$comment" 2>>"$log" || fail 'Cannot compare the lock files'
          if [ ! -s "$comment" ]; then echo 'No locked package has changed.' >"$comment"; fi

          # The lock files of all root modules are updated, also those that were out of date before.
          elsewhere=$(git diff --no-renames --name-only "$BASE...HEAD" | awk '
            { dir = $0; sub(/[^\/]*$/, "", dir) }
            /\.(terraform|provender)\.lock\.hcl"?$/ { locks[$0] = dir; next }
            { edited[dir] = 1 }
            END { for (file in locks) if (!(locks[file] in edited)) print "    " file }' | sort)
          if [ -n "$elsewhere" ]; then
            printf '\nThese lock files change, although no other file in their directory does:\n\n%s\n' "$elsewhere" >>"$comment"
          fi

          cat "$log"
          echo "result=$result" >>"$GITHUB_OUTPUT"

      - if: steps.lock.outputs.result == 'changed'
        uses: actions/create-github-app-token@v3
        id: app
        with:
          app-id: ${{ vars.LOCK_APP_ID }}
          private-key: ${{ secrets.LOCK_APP_KEY }}
          permission-contents: write

      # If the bot has pushed in the meantime, this fails, and the run for its new commit takes over.
      - name: Push
        if: steps.lock.outputs.result == 'changed'
        env:
          BRANCH: refs/heads/${{ github.head_ref }}
          GH_TOKEN: ${{ steps.app.outputs.token }}
        run: |
          with_token() { git -c credential.helper= -c credential.helper='!gh auth git-credential' "$@"; }
          # A push would bring back a branch that was deleted.
          with_token ls-remote --exit-code origin "$BRANCH" >/dev/null
          with_token push --quiet origin "HEAD:$BRANCH"

      - name: Comment
        if: steps.lock.outputs.result != ''
        env:
          GH_TOKEN: ${{ github.token }}
          RESULT: ${{ steps.lock.outputs.result }}
        run: |
          export MARKER='<!-- provender diff -->'
          body=$RUNNER_TEMP/body.md
          # A comment holds 65,536 characters. A cut within a line could end its quoting.
          LC_ALL=C awk 'BEGIN { print ENVIRON["MARKER"] "\n" }
            (size += length + 1) > 64000 { print "\nThe rest is left out."; exit }
            { print }' "$RUNNER_TEMP/comment.md" >"$body"

          ids=$(gh api --paginate "repos/$GH_REPO/issues/$NUMBER/comments" \
            --jq '.[] | select(.user.login == "github-actions[bot]" and (.body | startswith(env.MARKER))) | .id')
          if [ -n "$ids" ]; then
            gh api --silent --method PATCH "repos/$GH_REPO/issues/comments/${ids%%$'\n'*}" --field "body=@$body"
          else
            gh api --silent --method POST "repos/$GH_REPO/issues/$NUMBER/comments" --field "body=@$body"
          fi
          [ "$RESULT" != failed ]
