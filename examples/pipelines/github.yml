# Copy to .github/workflows/. It takes the stacks from captf.yaml. docs/pipelines.md says what the runner and the repository need.
name: infrastructure
on:
  pull_request:
  push: {branches: [main]}
  schedule: [{cron: "17 5 * * *"}]
  workflow_dispatch:
    inputs:
      stack: {description: The stack to apply. Leave both fields empty to plan main.}
      hash: {description: The hash of the plan that you have reviewed}
permissions: {contents: read}
defaults: {run: {shell: bash}}
env:
  TF_VAR_example_secret: ${{ secrets.EXAMPLE_SECRET }} # for each root that declares the variable example_secret
  # The note marks the Jobs of this run, so that a cancel stops no others.
  NOTE: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}/attempts/${{ github.run_attempt }}
jobs:
  plan:
    if: github.event_name != 'pull_request' || github.event.pull_request.head.repo.full_name == github.repository
    runs-on: self-hosted
    permissions: {contents: read, pull-requests: write}
    concurrency: plan-${{ github.workflow }}-${{ github.event_name == 'schedule' }}-${{ inputs.stack || github.ref }}
    outputs:
      waiting: ${{ steps.plan.outputs.waiting || steps.given.outputs.waiting }}
      # GitHub drops an output that contains a line of a secret, such as "{". The apply must then fail, and not be skipped.
      due: ${{ steps.plan.outputs.waiting != '' || steps.given.outputs.waiting != '' }}
    steps:
      - uses: actions/checkout@v7
        with:
          # With a ref, a run that is repeated later takes the newest commit. A run that is started by hand takes no other branch.
          ref: ${{ github.event_name == 'pull_request' && github.ref || 'main' }}
          submodules: recursive
          lfs: true
          persist-credentials: false
      - name: Plan
        id: plan
        if: ${{ !inputs.stack && !inputs.hash }}
        env: {HAS_REVIEWERS: "${{ vars.CAPTF_HAS_REVIEWERS }}"}
        run: |
          for name in "${!TF_VAR_@}"; do
            [ -n "${!name}" ] || { echo "$name is empty: its secret is not set, or this run gets no secrets, like a pull request of Dependabot."; exit 1; }
          done
          launch() { captf launch "$@" --note "$NOTE"; }
          each() { jq -r ".stacks[] | $1" <<<"$plans"; }
          code=0 # a stack that fails holds up no other
          # This uses the root of the unfinished apply. A pull request's root must never write the state.
          recovered=$(launch recover --all -o json | jq -r '.stacks[] | select(.outcome == "succeeded").name') || code=1
          case $GITHUB_EVENT_NAME in
            pull_request)
              [ "$code" = 0 ] || echo "**A recovery has failed, so a plan may be wrong. See the log.**" >"$RUNNER_TEMP/comment.md"
              launch plan --changed -o markdown | tee -a "$RUNNER_TEMP/comment.md" >>"$GITHUB_STEP_SUMMARY"
              exit "$code" ;;
            schedule)
              plans=$(launch plan --all -o json) || code=1
              launch drift --all --fail-on-drift || code=1
              each 'select(.hasChanges) | "\(.name) differs from main: \(.detail)"' | grep . && code=1 ;;
            *) # A stack whose recovery has failed gets no plan to approve.
              plans=$(xargs -r captf launch plan --changed --require-approval --note "$NOTE" -o json <<<"$recovered") || code=1
              # These plans change no resource. Their applies record the roots, which drift checks compare with.
              each 'select(.hash and (.hasChanges | not)) | "--approve=\(.name)=\(.hash)"' |
                xargs -r captf launch apply --require-approval --note "$NOTE" || code=1
              if [ "$HAS_REVIEWERS" = true ]; then
                jq -r '.stacks | map(select(.hash and .hasChanges) | {stack: .name, hash}) | select(. != []) | "waiting=\(.)"' <<<"$plans" >>"$GITHUB_OUTPUT"
              else
                each 'select(.hash and .hasChanges) | "To apply: gh workflow run \(env.GITHUB_WORKFLOW | @sh) -f stack=\(.name) -f hash=\(.hash)\n"' | tee -a "$GITHUB_STEP_SUMMARY"
              fi ;;
          esac
          each 'select(.outcome == "planned" and .hash == null) | "The plan of \(.name) has no hash."' | grep . && code=1
          while read -r stack job; do
            captf plan show "$stack" --job "$job" -o markdown && echo || code=1
          done < <(each 'select(.job and (.exitCode == 0 or .detail == "policy")) | "\(.name) \(.job)"') >>"$GITHUB_STEP_SUMMARY"
          exit "$code"
      - name: Take the hash that was given
        id: given
        if: inputs.stack || inputs.hash
        env: {STACK: "${{ inputs.stack }}", HASH: "${{ inputs.hash }}"}
        run: |
          waiting=$(captf stacks -o json | jq -c 'map(select(.name == env.STACK) | {stack: .name, hash: env.HASH})')
          [ "$waiting" != "[]" ] || { echo "captf.yaml has no such stack."; exit 1; }
          echo "waiting=$waiting" >>"$GITHUB_OUTPUT"
      - name: Comment
        if: ${{ !cancelled() && github.event_name == 'pull_request' }}
        env: {COMMENT_TOKEN: "${{ github.token }}", PR: "${{ github.event.number }}"}
        run: |
          api() { curl --fail --silent --show-error --header "Authorization: Bearer $COMMENT_TOKEN" "${@:2}" "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/$1"; }
          own=$(api "$PR/comments?per_page=100" | jq 'map(select(.user.login == "github-actions[bot]" and (.body | startswith("<!-- captf "))).id)')
          read -r method path < <(jq -r 'if . == [] then "POST \(env.PR)/comments" else "PATCH comments/\(.[0])" end' <<<"$own")
          [ -s "$RUNNER_TEMP/comment.md" ] || echo "The plan has failed. See the log of the check." >"$RUNNER_TEMP/comment.md"
          jq -Rs '{body: ("<!-- captf plan -->\n" + .)}' "$RUNNER_TEMP/comment.md" |
            api "$path" --request "$method" --header "Content-Type: application/json" --data-binary @- --output /dev/null
          for outdated in $(jq '.[1:][]' <<<"$own"); do api "comments/$outdated" --request DELETE; done
      - name: Cancel the Jobs of this run
        if: cancelled()
        run: captf stacks -o json | jq -r '.[].name' | xargs -n 1 captf launch cancel --note "$NOTE"
  apply:
    needs: plan
    if: ${{ !cancelled() && needs.plan.outputs.due == 'true' }} # also if the plan of another stack has failed
    strategy:
      fail-fast: false
      matrix: {include: "${{ fromJSON(needs.plan.outputs.waiting) }}"}
    runs-on: self-hosted
    permissions: {contents: read, actions: write} # to start the workflow again
    environment: ${{ matrix.stack }} # its required reviewers are the approval
    env: {STACK: "${{ matrix.stack }}", HASH: "${{ matrix.hash }}"}
    steps:
      - uses: actions/checkout@v7
        # The head of main, so that the hash refuses a merge that has been reverted since.
        with: {ref: main, submodules: recursive, lfs: true, persist-credentials: false}
      - name: Apply
        # With exec, the signal of a cancel reaches captf, which then starts no Job.
        run: exec captf launch apply --approve "$STACK=$HASH" --require-approval --note "$NOTE" -o json >"$RUNNER_TEMP/apply.json"
      - name: Start the workflow again, if other stacks read a changed output
        env: {TOKEN: "${{ github.token }}"}
        run: |
          readers=$(jq -r '.stacks[].readersToPlan[]?' "$RUNNER_TEMP/apply.json")
          workflow=$(basename "${GITHUB_WORKFLOW_REF%%@*}")
          [ -z "$readers" ] || curl --fail --silent --show-error --header "Authorization: Bearer $TOKEN" --header "Content-Type: application/json" \
            --data '{"ref": "main"}' "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/actions/workflows/$workflow/dispatches"
      - name: Cancel the Job of this run
        if: cancelled()
        run: captf launch cancel "$STACK" --note "$NOTE"
