# shellcheck shell=bash
# shellcheck disable=SC2154 # testNewMachine.sh sets work, suite, form, user, home and checkout
# Fills $work/root with the files of a stock cloud VM on which a user has installed Node.js and fetched this project.

# On a machine that has no Debian mirror, such as Ubuntu, mmdebstrap uses its default.
install_debian() {
  local mirror
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  apt-config dump | sed -nE '/^Acquire::(https?::|Check-)/Ip' >"$work/apt.conf"
  # shellcheck disable=SC2016 # mmdebstrap's shell expands it
  unshare --mount --propagation private mmdebstrap --quiet --variant=minbase --include=sudo,libatomic1 \
    --aptopt="$work/apt.conf" \
    --setup-hook='[ ! -d /usr/local/share/ca-certificates ] || cp -RL --parents /usr/local/share/ca-certificates "$1"' \
    "$suite" "$work/root" ${mirror:+"$mirror"} </dev/null
  cp --remove-destination /etc/hosts /etc/resolv.conf "$work/root/etc/"
}

# Cloud images lock root's password, and give their first user sudo without one.
add_user() {
  chroot "$work/root" usermod --password '!unprovisioned' root
  chroot "$work/root" useradd --uid "$USER_ID" --user-group --create-home --shell /bin/bash "$user"
  printf '%s ALL=(ALL) NOPASSWD:ALL\n' "$user" >"$work/root/etc/sudoers.d/user"
}

# Copies only node, its own libraries and npm, because whatever is installed beside them could hide a missing tool. They
# go into the home directory, as with nvm, so sudo does not find them by itself.
copy_node() {
  local node npm library target=$work/root$home/node
  node=$(node -p process.execPath)
  npm=$(readlink -f "$(command -v npm)")
  mkdir -p "$target"/{bin,lib/node_modules}
  cp "$node" "$target/bin/"
  ldd "$node" | sed -nE 's/.* => (.*) \(0x.*/\1/p' | while read -r library; do
    [[ $library != "${node%/bin/node}"/* ]] || cp "$library" "$target/lib/"
  done
  cp -RL "${npm%/bin/npm-cli.js}" "$target/lib/node_modules/npm"
  ln -s ../lib/node_modules/npm/bin/npm-cli.js "$target/bin/npm"
  ln -s ../lib/node_modules/npm/bin/npx-cli.js "$target/bin/npx"
}

# Pulumi goes beside node, as on GitHub's runners, and etcd into root's cache. So the root downloads and builds neither.
copy_pulumi_and_etcd() {
  local target=$work/root/root/.cache/etcd-on-gce/mirror
  cp -L "$("$TOOLCHAIN/steps/engine.sh" path)"/pulumi{,-language-nodejs} "$work/root$home/node/bin/"
  mkdir -p "$target"
  cp -R "${MIRROR:?}/v$LAB_ETCD_VERSION" "$target/"
}

copy_checkout() {
  if [[ $form == clone ]]; then
    git clone --quiet --depth=1 --no-local "$ROOT" "$work/root$checkout"
  else
    mkdir -p "$work/root$checkout"
    git -C "$ROOT" archive HEAD | tar -x -C "$work/root$checkout"
  fi
}

# pass_through_sudo NAME VALUE: sets a variable for the user, and lets sudo keep it. It goes into a file and not onto a
# command line, because a proxy's URL can contain a password.
pass_through_sudo() {
  [[ -n $2 && $2 != null ]] || return 0
  printf 'export %s=%q\n' "$1" "$2" >>"$work/root$home/.profile"
  printf 'Defaults env_keep += %s\n' "$1" >>"$work/root/etc/sudoers.d/user"
}

copy_network_settings() {
  local name
  cat /etc/ssl/certs/ca-certificates.crt "${NODE_EXTRA_CA_CERTS:-/dev/null}" >"$work/root/etc/trusted.crt"
  for name in NODE_EXTRA_CA_CERTS SSL_CERT_FILE; do pass_through_sudo "$name" /etc/trusted.crt; done
  for name in {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY; do pass_through_sudo "$name" "${!name:-}"; done
  for name in registry proxy https-proxy noproxy; do
    pass_through_sudo "npm_config_${name/-/_}" "$(npm config get --loglevel=error "$name")"
  done
  for name in GOPROXY GOSUMDB; do pass_through_sudo "$name" "${!name:-$(go env "$name" 2>/dev/null)}"; done
}

# The rest of the PATH comes from Debian's /etc/profile, which leaves out the sbin directories for everyone but root.
write_profile() {
  pass_through_sudo LANG C.UTF-8
  # GitHub's runners set this for every process, including root's.
  pass_through_sudo XDG_CONFIG_HOME "$home/.config"
  # shellcheck disable=SC2016 # the user's shell expands it
  printf 'PATH=$HOME/node/bin:$PATH\ncd %q\n' "$checkout" >>"$work/root$home/.profile"
}

# As on Ubuntu, other users cannot enter the home directory, and the user's umask makes files writable for the group.
hand_over_home() {
  chown -R --no-dereference "$USER_ID:$USER_ID" "$work/root$home"
  chmod -R g+w "$work/root$checkout"
  chmod 0750 "$work/root$home"
}

install_machine() {
  install_debian
  add_user
  copy_node
  copy_pulumi_and_etcd
  copy_checkout
  copy_network_settings
  write_profile
  hand_over_home
}
