# shellcheck shell=bash
# Runs documented commands unchanged in bash: `pulumi` and `npm run` go to the lab, and `gcloud` works on the lab's
# buckets, VMs and firewall rules. typePage.ts sets its variables. Any other command of these tools is an error.

# shellcheck disable=SC2034 # The pages use these variables.
source() { PROJECT=etcd-lab REGION=us-west1; }

# A test can give the operator another home directory, but the lab still needs the real one.
LAB_HOME=$HOME

# Runs the lab's command without `--stack NAME`, since the lab has its own stack.
in_lab() {
  local words=()
  while (($#)); do
    if [[ $1 == --stack ]]; then shift; else words+=("$1"); fi
    shift
  done
  HOME=$LAB_HOME "$LAB" "${words[@]}"
}

pulumi() {
  [[ $1 != up ]] || set -- "$@" --yes --skip-preview --non-interactive
  in_lab pulumi "$@"
}

npm() {
  [[ $2 != --silent ]] || shift
  case "$2 $3 $4 $6" in
    "etcdctl -- --stack --on") "$LAB" etcdctl "@$7" "${@:8}" ;;
    "etcdctl -- "* | "ssh -- "*) in_lab "$2" "${@:4}" ;;
    *) echo "the lab does not support npm $*" >&2 && return 1 ;;
  esac
}

# `npx --no etcd-on-gce COMMAND…`. Without a terminal, it answers yes to any confirmation prompt.
npx() {
  [[ -t 0 || ($3 != restore && $3 != defrag) ]] || set -- "$@" --yes
  in_lab tool "${@:3}"
}

gcloud() {
  local word words=() role='' member='' zone='' ranges='' bucket='' buckets=$ETCD_LAB_DIR/buckets
  for word in "$@"; do
    case $word in
      --role=*) role=${word#--role=roles/storage.} ;;
      --member=*) member=${word#--member=serviceAccount:} ;;
      --zone=*) zone=${word#--zone=} ;;
      --source-ranges=*) ranges=$(jq -cn '{sourceRanges: ($list | split(","))}' --arg list "${word#*=}") ;;
      --no-deletion-protection) words+=("$word") ;;
      --*) ;;
      gs://*) bucket=${word#gs://} && words+=("$buckets/$bucket") ;;
      *) words+=("$word") ;;
    esac
  done
  local roles=$ETCD_LAB_DIR/$bucket.roles vm=zones/$zone/instances/${words[3]-}
  case "${words[*]}" in
    "compute instances start "* | "compute instances stop "* | "compute instances reset "*)
      "$LAB" api POST "$vm/${words[2]}" >/dev/null
      ;;
    "compute instances update "*" --no-deletion-protection")
      "$LAB" api POST "$vm/setDeletionProtection?deletionProtection=false" >/dev/null
      ;;
    "compute instances delete "*) "$LAB" api DELETE "$vm" >/dev/null ;;
    "compute firewall-rules update "*) "$LAB" api PATCH "global/firewalls/${words[3]}" "${ranges:?}" >/dev/null ;;
    "storage buckets add-iam-policy-binding "*) printf '\n%s %s\n' "$member" "$role" >>"$roles" ;;
    "storage buckets remove-iam-policy-binding "*) grep -qxF "$member $role" "$roles" && sed -i "/^$member $role$/d" "$roles" ;;
    "storage ls") find "$buckets" -mindepth 1 -maxdepth 1 -type d -printf 'gs://%f/\n' ;;
    "storage ls "*) ls "${words[2]}" ;;
    # The lab's Storage keeps an object's metadata beside its file, so only its API can create one.
    "storage cp "*)
      nsenter "--net=/run/netns/$LAB_NETNS" curl --noproxy 127.0.0.1 -fsS -o /dev/null -X POST -T "${words[2]}" \
        "http://127.0.0.1:8702/upload/storage/v1/b/${bucket%%/*}/o?uploadType=media&name=${bucket#*/}"
      ;;
    *) echo "the lab does not support gcloud $*" >&2 && return 1 ;;
  esac
}
