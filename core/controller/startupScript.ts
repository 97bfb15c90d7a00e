// How a VM gets the SSH host key that every connection pins, without a secret in its metadata: see
// docs/adr/0001-pinned-host-keys.md.

/** The metadata key with the public host key that the VM's startup script expects. */
export const HOST_KEY_METADATA = "etcd-host-key";

/** The code of the error with which the scripts keep the current key, because sshd would not start again. */
export const SSHD_CONFIG_INVALID = "SSHD_CONFIG_INVALID";

const ANNOUNCEMENT = "etcd-on-gce temporary host key: ";
const ANNOUNCED_KEY = new RegExp(`^${ANNOUNCEMENT}(ssh-ed25519 [A-Za-z0-9+/]{68})$`);

/**
 * What both scripts begin with. The lock keeps a boot from overwriting a key that is being installed.
 *
 * The key has its own path, because the guest agent regenerates the usual host keys on a new VM. sshd sends a keepalive
 * every 15 seconds, which lets a bastion tell a quiet phase from a dead VM. Its unit is `ssh.service` on Debian and
 * Ubuntu, and `sshd.service` elsewhere.
 *
 * A hardening role may write an `sshd_config` that includes no drop-in. Only the program's own file is then included,
 * because the others could undo the hardening. It has to come first, because sshd offers the first key of each type.
 */
const PREAMBLE = `set -euo pipefail
umask 077
key=/etc/ssh/pinned_host_ed25519_key
conf=/etc/ssh/sshd_config.d/10-pinned-host-key.conf
exec 9</etc/ssh/
flock 9
settings() { printf 'HostKey %s\\nClientAliveInterval 15\\n' "$key"; }
# sshd refuses to read its configuration without /run/sshd. systemd removes that directory whenever sshd stops, which
# it does several times during a first boot.
ask_sshd() {
  for _ in 1 2 3 4 5; do
    mkdir -p -m 0755 /run/sshd
    sshd "$@" && return
    sleep 1
  done
  return 1
}
# Newer versions of OpenSSH print HostKey instead of hostkey.
sshd_uses_key() {
  [[ $(grep -i -m 1 '^hostkey ' <<<"$(ask_sshd -T 2>/dev/null)") == *" $key" ]]
}
include_settings() {
  local main=/etc/ssh/sshd_config
  cp -p "$main" "$main.new"
  { echo "Include $conf" && cat "$main"; } >"$main.new"
  ask_sshd -t -f "$main.new"
  sync "$main.new"
  mv -f "$main.new" "$main"
}
restart_sshd() {
  mkdir -p "$(dirname "$conf")"
  settings >"$conf"
  chmod 0644 "$conf"
  sshd_uses_key || include_settings
  sync "$key" "$conf" "$(dirname "$key")"
  # sshd may have given up by now: on a new VM it starts before the guest agent has made its usual keys. And a restart
  # fails if something else restarts sshd at the same moment.
  for _ in 1 2 3 4 5; do
    for unit in ssh.service sshd.service; do
      systemctl reset-failed "$unit" || true
      systemctl restart "$unit" && return
    done
    sleep 1
  done
  return 1
}
# The running sshd needs the current key for every login, so it stays unless sshd would start with the new one.
use_new_key() {
  local errors
  if ! errors=$(ask_sshd -t -h "$key.new" 2>&1); then
    rm -f "$key.new"
    echo "etcd-node: ERROR ${SSHD_CONFIG_INVALID}: $(awk '!seen[$0]++' <<<"$errors" | tr -s '\\r\\n' ' ')" >&2
    return 1
  fi
  mv -f "$key.new" "$key"
  restart_sshd
}`;

/**
 * Renders the script that a controller runs at every boot. A VM that lacks its pinned key makes a temporary one, and
 * prints the public half on its console. The program also runs it over SSH, to replace a key without a boot.
 *
 * @param hostKey the pinned public key, in authorized_keys format.
 */
export function renderStartupScript(hostKey: string): string {
  return `#!/bin/bash
${PREAMBLE}
public_key() { ssh-keygen -y -f "$key" 2>/dev/null | cut -d ' ' -f 1,2; }
if [[ $(public_key) == '${hostKey}' ]]; then
  { settings | cmp -s - "$conf" && sshd_uses_key; } || restart_sshd
  exit 0
fi
rm -f "$key.new" "$key.new.pub"
ssh-keygen -q -t ed25519 -N '' -C '' -f "$key.new"
rm "$key.new.pub"
use_new_key
temporary=$(public_key)
flock -u 9
${renderConsoleLine(`${ANNOUNCEMENT}$temporary`, 10)}`;
}

/**
 * Renders a script that prints a line on the console once a second. Any one attempt can be lost: the kernel's messages
 * can break a line, and a write fails while the getty hangs up the port during a boot.
 *
 * @param line the program's own text, in which the shell expands variables.
 */
export function renderConsoleLine(line: string, times: number): string {
  return `for ((printed = 0; printed < ${times}; printed++)); do
  ((printed == 0)) || sleep 1
  printf '\\n%s\\n' "${line}" >>/dev/console || true
done
`;
}

/**
 * Renders the script that replaces the temporary key with the pinned one.
 *
 * @param hostPrivateKey OpenSSH PEM, ED25519. The result is as secret as the key.
 */
export function renderKeyInstall(hostPrivateKey: string): string {
  return `${PREAMBLE}
cat >"$key.new" <<'END_OF_KEY'
${hostPrivateKey.trim()}
END_OF_KEY
use_new_key
`;
}

/**
 * Splits a console's output into its whole lines. The first is left out, because Google may have cut off its start.
 *
 * Only a whole line can be trusted. What daemons log reaches the console too, behind a prefix, and outsiders can
 * influence it.
 */
export function consoleLines(output: string): string[] {
  return output
    .split("\n")
    .slice(1)
    .map((line) => line.trimEnd());
}

/** The temporary public key that a VM has printed last. */
export function announcedKey(lines: readonly string[]): string | undefined {
  return lines.map((line) => ANNOUNCED_KEY.exec(line)?.[1]).findLast(Boolean);
}
