# Copy to .gitlab-ci.yml. It takes the stacks from captf.yaml. docs/pipelines.md says what the runner and the project need.
default:
  image: $PIPELINE_IMAGE # a CI/CD variable: where you have pushed the image of images/captf
variables:
  TF_VAR_example_secret: $EXAMPLE_SECRET # a masked CI/CD variable, for each root that declares the variable example_secret
  GIT_SUBMODULE_STRATEGY: recursive

.captf:
  before_script:
    - |
      # Take the head of the branch, so that the hash refuses a merge that has been reverted since.
      if [ "$CI_PIPELINE_SOURCE" != merge_request_event ]; then
        git fetch origin "refs/heads/$CI_DEFAULT_BRANCH"
        git checkout --force --detach FETCH_HEAD
        git submodule sync --recursive
        git submodule update --init --recursive --force
        git clean -ffd
      fi
      if git grep --quiet --recurse-submodules filter=lfs -- '*.gitattributes'; then
        git lfs install --local
        git lfs pull
        git submodule foreach --recursive 'git lfs install --local && git lfs pull'
      fi
  after_script:
    - |
      # The note marks the Jobs of this CI job, so that a cancel stops no others.
      if [ "$CI_JOB_STATUS" = canceled ]; then
        stacks=$(captf stacks -o json)
        for stack in $(echo "$stacks" | jq -r '.[].name'); do
          captf launch cancel "$stack" --note "$CI_JOB_URL" || uncancelled=$stack
        done
        [ -z "${uncancelled:-}" ]
      fi

plan:
  extends: .captf
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" || $CI_PIPELINE_SOURCE == "schedule"
    - if: &merged ($CI_PIPELINE_SOURCE == "push" || $CI_PIPELINE_SOURCE == "web") && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  resource_group: plan-$CI_COMMIT_REF_SLUG
  script:
    - |
      # A plan that the policy has refused has no hash, so the note finds its Job.
      refused() {
        job=$(captf history "$stack" -o json | jq -er --arg note "$CI_JOB_URL" 'first(.[] | select(.note == $note and .reason == "policy").job)') || return
        page=$(captf plan show "$stack" --job "$job" -o markdown) || return
        page=$(printf '%s\n\n' "**The policy has refused the plan of $stack.**" "$page")
      }
      plan() {
        empty=$(awk 'BEGIN { for (name in ENVIRON) if (name ~ /^TF_VAR_/ && ENVIRON[name] == "") print name }') || return
        [ -z "$empty" ] || { echo "$empty is empty: its CI/CD variable is not set, or is protected and this branch is not."; return 1; }
        # This uses the root of the unfinished apply. A merge request's root must never write the state.
        captf launch recover "$stack" --note "$CI_JOB_URL" || return
        hash=$(captf launch plan "$stack" --note "$CI_JOB_URL") || { refused; return 1; }
        [ -n "$hash" ] || return
        summary=$(captf plan show "$stack" --hash "$hash" -o json | jq -r .summary) || return
        page=$(captf plan show "$stack" --hash "$hash" -o markdown)
      }
      merged() {
        if [ "$summary" = "no changes" ]; then
          # This changes no resource. It records the root, which drift checks compare with.
          captf launch apply "$stack" --approve "$hash" --require-approval --note "$CI_JOB_URL"
        else
          waiting="${waiting}apply $stack: {extends: .apply, variables: {STACK: '$stack', HASH: '$hash'}}\n"
        fi
      }
      nightly() {
        captf launch drift "$stack" --fail-on-drift --note "$CI_JOB_URL" || return
        [ "$summary" = "no changes" ] || { echo "$stack differs from $CI_DEFAULT_BRANCH: $summary"; return 1; }
      }
      api() { curl --fail --silent --show-error --header "PRIVATE-TOKEN: $COMMENT_TOKEN" "$@"; }
      comment() {
        notes="$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes" mark="<!-- captf $stack -->"
        me=$(api "$CI_API_V4_URL/user" | jq .id) || return
        id=$(api "$notes?sort=asc&per_page=100" | jq --arg mark "$mark" --argjson me "$me" 'first(.[] | select(.author.id == $me and (.body | startswith($mark))).id)') || return
        if [ -n "$id" ]; then method=PUT notes="$notes/$id"; else method=POST; fi
        printf '%s\n' "$mark" "${page:-The plan of $stack has failed. See the log of the job.}" |
          api --request "$method" --data-urlencode body@- --output /dev/null "$notes"
      }
      failed="" waiting=""
      stacks=$(captf stacks -o json)
      for stack in $(echo "$stacks" | jq -r '.[].name'); do
        page=""
        case $CI_PIPELINE_SOURCE in
          push | web) plan && merged ;;
          schedule) plan && nightly ;;
          *) plan ;;
        esac || failed="$failed $stack"
        if [ "$CI_PIPELINE_SOURCE" = merge_request_event ]; then
          comment || echo "The plan of $stack was not posted. Check that COMMENT_TOKEN is set, and not protected."
        fi
      done
      # The child pipeline gets a manual job for each plan with changes. It must not be empty.
      [ -n "$waiting" ] || waiting='nothing to approve: {script: [echo]}\n'
      printf 'include: [{local: .gitlab-ci.yml}]\n%b' "$waiting" >apply.yml
      [ -z "$failed" ] || { echo "These stacks have failed:$failed"; exit 1; }
  artifacts: {paths: [apply.yml], when: always, expire_in: 14 days}

approve:
  stage: deploy
  rules:
    - if: *merged
      when: always # also if the plan of another stack has failed
  inherit: {variables: false} # the child reads them from this file; a secret must not be copied into its pipeline
  trigger:
    include: [{artifact: apply.yml, job: plan}]
    strategy: depend

.apply:
  extends: .captf
  when: manual
  allow_failure: false
  timeout: 5h # a Job and its three retries may each run for an hour, and take ten minutes to stop
  environment: $STACK # protect it to say who may approve
  script:
    - captf launch apply "$STACK" --approve "$HASH" --require-approval --note "$CI_JOB_URL"
