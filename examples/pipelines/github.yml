# Copy to .github/workflows/. It takes the stacks from captf.yaml. docs/pipelines.md says what the runner and the repository need.
name: infrastructure
on:
  pull_request:
  push: {branches: [main]}
  schedule: [{cron: "17 5 * * *"}]
  workflow_dispatch:
    inputs:
      stack: {description: The stack to apply, required: true}
      hash: {description: The hash of the plan that you have reviewed, required: true}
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
    concurrency: plan-${{ github.workflow }}-${{ github.event_name }}-${{ inputs.stack || github.ref }}
    outputs:
      waiting: ${{ steps.plan.outputs.waiting || steps.given.outputs.waiting }}
      # GitHub drops an output that contains a line of a secret, such as "{". The apply must then fail, and not be skipped.
      due: ${{ steps.plan.outputs.waiting != '' || steps.given.outputs.waiting != '' }}
    steps:
      - uses: actions/checkout@v7
        # With a ref, a run that is repeated later takes the newest commit.
        with: {ref: "${{ github.ref }}", submodules: recursive, lfs: true, persist-credentials: false}
      - name: Plan
        id: plan
        if: github.event_name != 'workflow_dispatch'
        env: {HAS_REVIEWERS: "${{ vars.CAPTF_HAS_REVIEWERS }}"}
        run: |
          # A plan that the policy has refused has no hash, so the note finds its Job.
          refused() {
            job=$(captf history "$stack" -o json | jq -er --arg note "$NOTE" 'first(.[] | select(.note == $note and .reason == "policy").job)') || return
            page=$(captf plan show "$stack" --job "$job" -o markdown) || return
            printf '%s\n\n' "**The policy has refused the plan of $stack.**" "$page" | tee "$RUNNER_TEMP/$stack.md" >>"$GITHUB_STEP_SUMMARY"
          }
          plan() {
            echo "The plan of $stack has failed. See the log of the check." >"$RUNNER_TEMP/$stack.md"
            for name in "${!TF_VAR_@}"; do
              [ -n "${!name}" ] || { echo "$name is empty: its secret is not set, or this run gets no secrets, like a pull request of Dependabot."; return 1; }
            done
            # This uses the root of the unfinished apply. A pull request's root must never write the state.
            captf launch recover "$stack" --note "$NOTE" || return
            hash=$(captf launch plan "$stack" --note "$NOTE") || { refused; return 1; }
            [ -n "$hash" ] || return
            page=$(captf plan show "$stack" --hash "$hash" -o markdown) || return
            summary=$(captf plan show "$stack" --hash "$hash" -o json | jq -r .summary) || return
            printf '%s\n\n' "$page" | tee "$RUNNER_TEMP/$stack.md" >>"$GITHUB_STEP_SUMMARY"
          }
          merged() {
            if [ "$summary" = "no changes" ]; then
              # This changes no resource. It records the root, which drift checks compare with.
              captf launch apply "$stack" --approve "$hash" --require-approval --note "$NOTE"
            elif [ "$HAS_REVIEWERS" = true ]; then
              waiting=$(jq -c --arg stack "$stack" --arg hash "$hash" '. + [{$stack, $hash}]' <<<"${waiting:-[]}")
            else
              printf '%s\n\n' "To apply it: gh workflow run '$GITHUB_WORKFLOW' -f stack=$stack -f hash=$hash" | tee -a "$GITHUB_STEP_SUMMARY"
            fi
          }
          nightly() {
            captf launch drift "$stack" --fail-on-drift --note "$NOTE" || return
            [ "$summary" = "no changes" ] || { echo "$stack differs from main: $summary"; return 1; }
          }
          failed="" waiting=""
          stacks=$(captf stacks -o json | jq -r '.[].name')
          for stack in $stacks; do
            case $GITHUB_EVENT_NAME in
              push) plan && merged ;;
              schedule) plan && nightly ;;
              *) plan ;;
            esac || failed="$failed $stack"
          done
          echo "waiting=$waiting" >>"$GITHUB_OUTPUT"
          [ -z "$failed" ] || { echo "These stacks have failed:$failed"; exit 1; }
      - name: Take the hash that was given
        id: given
        if: github.event_name == 'workflow_dispatch'
        env: {STACK: "${{ inputs.stack }}", HASH: "${{ inputs.hash }}"}
        run: |
          waiting=$(captf stacks -o json | jq -c 'map(select(.name == env.STACK) | {stack: .name, hash: env.HASH})')
          [ "$waiting" != "[]" ] || { echo "captf.yaml has no such stack."; exit 1; }
          echo "waiting=$waiting" >>"$GITHUB_OUTPUT"
      - name: Comment
        if: ${{ !cancelled() && github.event_name == 'pull_request' }}
        env: {COMMENT_TOKEN: "${{ github.token }}", PR: "${{ github.event.number }}"}
        run: |
          issues="$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues"
          api() { curl --fail --silent --show-error --header "Authorization: Bearer $COMMENT_TOKEN" "$@"; }
          comments=$(api "$issues/$PR/comments?per_page=100")
          stacks=$(captf stacks -o json | jq -r '.[].name')
          for stack in $stacks; do
            mark="<!-- captf $stack -->"
            id=$(jq --arg mark "$mark" 'first(.[] | select(.user.login == "github-actions[bot]" and (.body | startswith($mark))).id)' <<<"$comments")
            if [ -n "$id" ]; then method=PATCH url="$issues/comments/$id"; else method=POST url="$issues/$PR/comments"; fi
            { echo "$mark"; cat "$RUNNER_TEMP/$stack.md"; } | jq -Rs '{body: .}' |
              api --request "$method" --header "Content-Type: application/json" --data-binary @- --output /dev/null "$url"
          done
      - name: Cancel the Job of this run
        if: cancelled()
        run: |
          stacks=$(captf stacks -o json | jq -r '.[].name')
          for stack in $stacks; do
            captf launch cancel "$stack" --note "$NOTE" || uncancelled=$stack
          done
          [ -z "${uncancelled:-}" ]
  apply:
    needs: plan
    if: ${{ !cancelled() && needs.plan.outputs.due == 'true' }} # also if the plan of another stack has failed
    strategy:
      fail-fast: false
      matrix: {include: "${{ fromJSON(needs.plan.outputs.waiting) }}"}
    runs-on: self-hosted
    environment: ${{ matrix.stack }} # its required reviewers are the approval
    env: {STACK: "${{ matrix.stack }}", HASH: "${{ matrix.hash }}"}
    steps:
      - uses: actions/checkout@v7
        # The head of main, so that the hash refuses a merge that has been reverted since.
        with: {ref: main, submodules: recursive, lfs: true, persist-credentials: false}
      - name: Apply
        # With exec, the signal of a cancel reaches captf, which then starts no Job.
        run: exec captf launch apply "$STACK" --approve "$HASH" --require-approval --note "$NOTE"
      - name: Cancel the Job of this run
        if: cancelled()
        run: captf launch cancel "$STACK" --note "$NOTE"
