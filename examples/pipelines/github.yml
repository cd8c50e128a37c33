# Copy to .github/workflows/. docs/pipelines.md says what the runner and the environment need.
name: prod
on:
  pull_request: {paths: [envs/prod/**, modules/**]}
  push: {branches: [main], paths: [envs/prod/**, modules/**]}
  schedule: [{cron: "17 5 * * *"}]
permissions: {contents: read}
env: {STACK: prod, ROOT: envs/prod, IMAGE: "${{ vars.CAPTF_IMAGE }}"}
jobs:
  plan:
    if: github.event_name == 'push' || github.event.pull_request.head.repo.full_name == github.repository
    runs-on: self-hosted
    permissions: {contents: read, pull-requests: write}
    concurrency: plan-${{ github.workflow }}-${{ github.ref }}
    outputs: {hash: "${{ steps.plan.outputs.hash }}", changes: "${{ steps.plan.outputs.changes }}"}
    steps:
      - {uses: actions/checkout@v4, with: {persist-credentials: false}}
      - id: plan
        run: |
          echo "The plan of $STACK has failed. See the log of the check." >"$RUNNER_TEMP/plan.md"
          hash=$(captf launch plan "$STACK" -f "$ROOT" --image "$IMAGE")
          [ -n "$hash" ] || { echo "The plan has no hash. After a killed apply, run captf launch recover." >&2; exit 1; }
          page=$(captf plan show "$STACK" --hash "$hash" -o markdown)
          printf '%s' "$page" | tee "$RUNNER_TEMP/plan.md" >>"$GITHUB_STEP_SUMMARY"
          changes=$(captf plan show "$STACK" --hash "$hash" -o json | jq '.changes != []')
          printf 'hash=%s\nchanges=%s\n' "$hash" "$changes" >>"$GITHUB_OUTPUT"
      - if: ${{ !cancelled() && github.event_name == 'pull_request' }}
        env: {COMMENT_TOKEN: "${{ github.token }}", PR: "${{ github.event.number }}"}
        run: |
          issues="$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues" mark="<!-- captf $STACK -->"
          api() { curl --fail --silent --show-error --header "Authorization: Bearer $COMMENT_TOKEN" "$@"; }
          comments=$(api "$issues/$PR/comments?per_page=100")
          id=$(printf '%s' "$comments" | jq --arg mark "$mark" 'first(.[] | select(.user.login == "github-actions[bot]" and (.body | startswith($mark))).id)')
          if [ -n "$id" ]; then method=PATCH url="$issues/comments/$id"; else method=POST url="$issues/$PR/comments"; fi
          { echo "$mark"; cat "$RUNNER_TEMP/plan.md"; } | jq -Rs '{body: .}' | api --request "$method" --header "Content-Type: application/json" --data-binary @- --output /dev/null "$url"
  apply:
    needs: plan
    if: github.event_name == 'push' && needs.plan.outputs.changes != 'false'
    runs-on: self-hosted
    environment: prod # its required reviewers are the approval
    steps:
      - {uses: actions/checkout@v4, with: {persist-credentials: false}}
      - env: {HASH: "${{ needs.plan.outputs.hash }}"}
        run: captf launch apply "$STACK" -f "$ROOT" --image "$IMAGE" --approve "$HASH" --note "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID"
  drift:
    if: github.event_name == 'schedule'
    runs-on: self-hosted
    steps:
      - run: captf launch drift "$STACK" --fail-on-drift
