# Copy to .gitlab-ci.yml. docs/pipelines.md says what the runner and the project need.
variables: {STACK: prod, ROOT: envs/prod}
.merged: &merged
  if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  changes: [envs/prod/**/*, modules/**/*]
plan:
  rules:
    - {if: $CI_PIPELINE_SOURCE == "merge_request_event", changes: [envs/prod/**/*, modules/**/*]}
    - *merged
  resource_group: plan-$STACK-$CI_COMMIT_REF_SLUG
  script:
    - captf launch plan "$STACK" -f "$ROOT" --image "$IMAGE" >plan.hash
    - grep -q . plan.hash || { echo "The plan has no hash. After a killed apply, run captf launch recover." >&2; exit 1; }
    - page=$(captf plan show "$STACK" --hash "$(cat plan.hash)" -o markdown)
    - printf '%s' "$page" >plan.md
  after_script: # it also runs after a failure
    - |
      [ -n "$CI_MERGE_REQUEST_IID" ] || exit 0
      notes="$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes" mark="<!-- captf $STACK -->"
      api() { curl --fail --silent --show-error --header "PRIVATE-TOKEN: $COMMENT_TOKEN" "$@"; }
      me=$(api "$CI_API_V4_URL/user" | jq .id)
      id=$(api "$notes?sort=asc&per_page=100" | jq --arg mark "$mark" --argjson me "$me" 'first(.[] | select(.author.id == $me and (.body | startswith($mark))).id)')
      if [ -n "$id" ]; then method=PUT notes="$notes/$id"; else method=POST; fi
      { echo "$mark"; cat plan.md || echo "The plan of $STACK has failed. See the log of the job."; } | api --request "$method" --data-urlencode body@- --output /dev/null "$notes"
  artifacts: {paths: [plan.hash, plan.md], expire_in: 14 days}
apply:
  needs: [plan]
  rules: [{<<: *merged, when: manual}]
  environment: prod # protect it to say who may approve
  script:
    - rm -f plan.md # it did not exist during the plan, so it could change the hash
    - captf launch apply "$STACK" -f "$ROOT" --image "$IMAGE" --approve "$(cat plan.hash)" --note "$CI_PIPELINE_URL"
drift:
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  script:
    - captf launch drift "$STACK" --fail-on-drift
