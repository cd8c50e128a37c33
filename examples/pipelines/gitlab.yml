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
      [ "$CI_JOB_STATUS" != canceled ] || captf stacks -o json | jq -r '.[].name' | xargs -n 1 captf launch cancel --note "$CI_JOB_URL"

plan:
  extends: .captf
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" || $CI_PIPELINE_SOURCE == "schedule"
    - if: &merged $CI_PIPELINE_SOURCE =~ /^(push|web|trigger)$/ && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  resource_group: plan-$CI_COMMIT_REF_SLUG
  script:
    - |
      launch() { captf launch "$@" --note "$CI_JOB_URL"; }
      each() { printf '%s' "$plans" | jq -r ".stacks[] | $1"; }
      code=0 page="" plans="" # a stack that fails holds up no other
      empty=$(awk 'BEGIN { for (name in ENVIRON) if (name ~ /^TF_VAR_/ && ENVIRON[name] == "") print name }')
      if [ -n "$empty" ]; then
        echo "$empty is empty: its CI/CD variable is not set, or is protected and this branch is not."
        code=1
      else
        # This uses the root of the unfinished apply. A merge request's root must never write the state.
        recovery=$(launch recover --all -o json) || code=1
        case $CI_PIPELINE_SOURCE in
          merge_request_event)
            page=$([ "$code" = 0 ] || echo "**A recovery has failed, so a plan may be wrong. See the log.**"
              launch plan --changed -o markdown) || code=1 ;;
          schedule)
            plans=$(launch plan --all -o json) || code=1
            launch drift --all --fail-on-drift || code=1
            each 'select(.hasChanges) | "\(.name) differs from \(env.CI_DEFAULT_BRANCH): \(.detail)"' | grep . && code=1 ;;
          *) # A stack whose recovery has failed gets no plan to approve.
            plans=$(printf '%s' "$recovery" | jq -r '.stacks[] | select(.outcome == "succeeded").name' |
              xargs -r captf launch plan --changed --require-approval --note "$CI_JOB_URL" -o json) || code=1
            # These plans change no resource. Their applies record the roots, which drift checks compare with.
            each 'select(.hash and (.hasChanges | not)) | "--approve=\(.name)=\(.hash)"' |
              xargs -r captf launch apply --require-approval --note "$CI_JOB_URL" || code=1 ;;
        esac
      fi
      each 'select(.outcome == "planned" and .hash == null) | "The plan of \(.name) has no hash."' | grep . && code=1
      # The child pipeline gets a manual job for each plan with changes. It must not be empty.
      each 'select(.hash and .hasChanges) | {"apply \(.name)": {extends: ".apply", variables: {STACK: .name, HASH: .hash}}}' |
        jq -s '{include: [{local: ".gitlab-ci.yml"}]} + (add // {"nothing to approve": {script: ["echo"]}})' >apply.yml
    - |
      api() { curl --fail --silent --show-error --header "PRIVATE-TOKEN: $COMMENT_TOKEN" "$@"; }
      comment() {
        notes="$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
        me=$(api "$CI_API_V4_URL/user" | jq .id) || return
        own=$(api "$notes?sort=asc&per_page=100" | jq --argjson me "$me" '.[] | select(.author.id == $me and (.body | startswith("<!-- captf "))).id') || return
        if [ -n "$own" ]; then method=PUT url="$notes/$(echo "$own" | sed -n 1p)"; else method=POST url=$notes; fi
        printf '%s\n' "<!-- captf plan -->" "${page:-The plan has failed. See the log of the job.}" |
          api --request "$method" --data-urlencode body@- --output /dev/null "$url" || return
        for outdated in $(echo "$own" | sed 1d); do api --request DELETE "$notes/$outdated" || return; done
      }
      [ "$CI_PIPELINE_SOURCE" != merge_request_event ] || comment || echo "The plan was not posted. Check that COMMENT_TOKEN is set, and not protected."
      exit "$code"
  artifacts: {paths: [apply.yml], when: always, expire_in: 14 days}

approve:
  stage: deploy
  rules:
    - if: *merged
      when: always # also if the plan of another stack has failed
  inherit: {variables: false} # the child reads them from this file; a secret must not be copied into its pipeline
  trigger:
    include: [{artifact: apply.yml, job: plan}]
    strategy: mirror

.apply:
  extends: .captf
  when: manual
  allow_failure: false
  timeout: 5h # a Job and its three retries may each run for an hour, and take ten minutes to stop
  environment: $STACK # protect it to say who may approve
  script:
    - |
      applied=$(captf launch apply --approve "$STACK=$HASH" --require-approval --note "$CI_JOB_URL" -o json)
      readers=$(printf '%s' "$applied" | jq -r '.stacks[].readersToPlan[]?')
      # Start the pipeline again, if other stacks read a changed output. With CI_JOB_TOKEN, GitLab would nest it too deep for a child.
      [ -z "$readers" ] || curl --fail --silent --show-error --output /dev/null --form-string "ref=$CI_DEFAULT_BRANCH" \
        --form-string "token=${TRIGGER_TOKEN:?is not set. The apply has succeeded: set it, and retry this job to plan the readers}" \
        "$CI_API_V4_URL/projects/$CI_PROJECT_ID/trigger/pipeline"
