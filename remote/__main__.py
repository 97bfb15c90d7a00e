"""Runs one phase or request: `python3 /usr/local/lib/etcd-node NAME JSON`."""

import os
import signal
import sys

from main import main

# Do not depend on what the image or the login has set.
os.umask(0o022)
# etcdctl reads each of its flags from a variable too, and exits if it gets both.
for variable in [name for name in os.environ if name.startswith("ETCDCTL_")]:
    del os.environ[variable]
os.environ["LC_ALL"] = "C"
# `timeout` stops a phase with this signal. Raising an exception lets the phase clean up.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
sys.exit(main(*sys.argv[1:]))
