#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Signs in to the dashboard over HTTPS from another machine, at one gateway and behind nginx at another.

Usage: sign_in_trial.py BINARY MODULES
"""

import json
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "process"))
from harness.clocked_cluster import eventually  # noqa: E402
from harness.secure_cluster import HOST, SecureCluster  # noqa: E402
from harness.switched_cluster import add_host, enter_own_network, ip  # noqa: E402

LAPTOP = ["ip", "netns", "exec", "laptop"]
# The location is that of docs/reference/dashboard.md. The manager's credential serves as a certificate.
NGINX = f"""daemon off; master_process off; user root; pid nginx.pid; events {{}}
http {{
  access_log off;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  server {{
    listen {HOST}:443 ssl; ssl_certificate ../a.tls/credential.pem; ssl_certificate_key ../a.tls/credential.pem;
    location /coppice/ {{ proxy_pass http://127.0.0.1:7481/; }}
  }}
}}
"""


def trust_cluster(x: SecureCluster) -> dict[str, str]:
    """Returns an environment in which Chromium and Node.js trust the cluster's CA."""
    authority = x.folder / "ca.pem"
    authority.write_text(x.ask("tls", "ca"))
    store = x.folder / ".pki/nssdb"
    store.mkdir(parents=True)
    for words in ["-N", "--empty-password"], ["-A", "-n", "ca", "-t", "C,,", "-i", str(authority)]:
        subprocess.run(["certutil", "-d", f"sql:{store}", *words], check=True)
    direct = {key: value for key, value in x.environment().items() if not key.lower().endswith("_proxy")}
    return {**direct, "NODE_EXTRA_CA_CERTS": str(authority), "MODULES": sys.argv[2]}


def browse(x: SecureCluster) -> int:
    x.enrol_client("ann", "operator")
    scene = {"direct": f"https://{HOST}:8481/", "proxied": f"https://{HOST}/coppice/",
             "links": [x.ask("login", client="ann").split("#token=")[1].strip() for _ in range(3)],
             "token": x.ask("token", "create", "wall", "--role=viewer").strip()}
    return subprocess.run([*LAPTOP, "node", HERE / "sign_in.mjs", json.dumps(scene)], env=trust_cluster(x),
                          check=False, timeout=300).returncode


def main() -> int:
    enter_own_network()
    ip("link set lo up", f"address add {HOST}/32 dev lo")
    add_host("laptop", 0, HOST)
    with tempfile.TemporaryDirectory(prefix="coppice-sign-in-") as name, SecureCluster(
            sys.argv[1], pathlib.Path(name, "cluster"), 7400, "a", node_roles="manager,gateway",
            http_listen=f"{HOST}:8480", http_dashboard=f"{HOST}:8481") as x:
        x.add_worker("g", {"node.roles": "gateway", "http.listen": "127.0.0.1:7480",
                           "http.dashboard": "127.0.0.1:7481"})
        x.found()
        folder = x.folder / "nginx"
        folder.mkdir()
        (folder / "nginx.conf").write_text(NGINX)
        with subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-p", folder, "-c", "nginx.conf"]) as nginx:
            try:
                eventually((folder / "nginx.pid").exists, "nginx listens")
                return browse(x)
            finally:
                nginx.terminate()


if __name__ == "__main__":
    sys.exit(main())
