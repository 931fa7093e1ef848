# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Runs in the guest of images_trial.py: tasks and a service in containers, as the package's user and as root."""

import base64
import gzip
import hashlib
import json
import os
import pathlib
import subprocess
import time
import urllib.request

REGISTRY, LOGIN = "127.0.0.1:5000", "trial:opensesame"
IMAGE = f"--image={REGISTRY}/team/tool:1 --image-login=LOGIN"
OCI = "application/vnd.oci.image."
SETUP = f"""
modprobe -a overlay fuse loop squashfs
htpasswd -Bbc /etc/docker/registry/users {LOGIN.replace(':', ' ')}
echo '{{version: 0.1, http: {{addr: "{REGISTRY}"}},
  storage: {{filesystem: {{rootdirectory: /var/lib/docker-registry}}}},
  auth: {{htpasswd: {{realm: trial, path: /etc/docker/registry/users}}}}}}' >/etc/docker/registry/config.yml
systemctl restart docker-registry
echo 127.0.0.2 registry-1.docker.io index.docker.io >>/etc/hosts
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hub -keyout /root/hub.key \\
  -addext subjectAltName=DNS:registry-1.docker.io,DNS:index.docker.io -out /root/hub.pem
cat hub.pem >>/etc/ssl/certs/ca-certificates.crt
echo '{{version: 0.1, http: {{addr: "127.0.0.2:443", tls: {{certificate: /root/hub.pem, key: /root/hub.key}}}},
  storage: {{filesystem: {{rootdirectory: /var/lib/docker-registry}}}}}}' >hub.yml
systemd-run docker-registry serve /root/hub.yml
mkdir -p /etc/coppice/secrets /etc/systemd/system/coppice.service.d layer/bin oci/blobs/sha256
echo {LOGIN} >/etc/coppice/secrets/LOGIN; echo 'a $(b) "c"' >/etc/coppice/secrets/WORD
chmod 700 /etc/coppice/secrets; chown -R coppice /etc/coppice/secrets
cp /bin/busybox layer/bin; for x in $(busybox --list); do [ $x = busybox ] || ln -s busybox layer/bin/$x; done
"""


def sh(script, status=0):
    done = subprocess.run(["sh", "-ec", script], capture_output=True, text=True, timeout=600, check=False)
    assert status is None or done.returncode == status, done
    return done.stdout + done.stderr


def await_output(text, script):
    deadline = time.monotonic() + 180
    while text not in (printed := sh(script, None)):
        assert time.monotonic() < deadline, (text, script, printed)
        time.sleep(1)


def send(method, url, data=b"", kind="application/octet-stream"):
    """Sends a request to the trial's registry, with its login."""
    headers = {"Content-Type": kind, "Authorization": "Basic " + base64.b64encode(LOGIN.encode()).decode()}
    return urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method), timeout=60)


def push(version):
    """Moves the tag to an image that has only BusyBox and /version. Also writes that as tool.tar and saved.tar."""
    def blob(kind, data):
        pathlib.Path("oci/blobs/sha256", digest := hashlib.sha256(data).hexdigest()).write_bytes(data)
        send("PUT", send("POST", f"{top}/blobs/uploads/").headers["Location"] + f"&digest=sha256:{digest}", data)
        return {"mediaType": OCI + kind, "digest": f"sha256:{digest}", "size": len(data)}

    top = f"http://{REGISTRY}/v2/team/tool"
    await_output("401", f"busybox wget http://{REGISTRY}/v2/")
    sh(f"echo version-{version} >layer/version; tar -C layer -cf layer.tar .")
    layer = pathlib.Path("layer.tar").read_bytes()
    config = {"architecture": "amd64", "os": "linux", "config": {"Env": ["PATH=/bin", "OWN=own"]},
              "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
    manifest = json.dumps({"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
                           "config": blob("config.v1+json", json.dumps(config).encode()),
                           "layers": [blob("layer.v1.tar+gzip", gzip.compress(layer, 1))]}).encode()
    send("PUT", f"{top}/manifests/1", manifest, OCI + "manifest.v1+json")
    index = json.dumps({"schemaVersion": 2, "manifests": [blob("manifest.v1+json", manifest)]})
    pathlib.Path("config.json").write_text(json.dumps(config))
    pathlib.Path("manifest.json").write_text(json.dumps([{"Config": "config.json", "Layers": ["layer.tar"]}]))
    sh("tar cf saved.tar manifest.json config.json layer.tar; gzip -1kf saved.tar")
    sh(f"""cd oci; echo '{index}' >index.json; echo '{{"imageLayoutVersion":"1.0.0"}}' >oci-layout
           tar cf ../tool.tar *""")


def run(options, script, status=0):
    pathlib.Path("script").write_text(script)
    return sh(f"coppice run {options} --script script", status).strip()


def restart_as(user):
    pathlib.Path("/etc/systemd/system/coppice.service.d/trial.conf").write_text(
        f"[Service]\nUser={user}\nEnvironment=PATH={os.environ['PATH']}\nExecStart=\n"
        "ExecStart=/usr/bin/coppice node --config /etc/coppice/node.conf --worker.secrets=/etc/coppice/secrets "
        "--worker.slots=2 --keepalive.limit=30s --lease.duration=60s\n")
    sh("systemctl stop coppice; rm -rf /var/lib/coppice/*; systemctl daemon-reload; systemctl start coppice")


def protocol():
    """progress, files, secrets, checkpoints, and a /tmp of its own"""
    sh("echo given >given; touch /tmp/of-the-node")
    printed = run(f"-f {IMAGE} --attempts=2 --input=given --output=out --secret=WORD --stdin=given", """
        [ ! -e /tmp/of-the-node ]; [ ! -e /tmp/mine ]; touch /tmp/mine ~/mine; [ -z "$LOGIN" ]
        coppice progress 50 half; coppice result "$(cat /version)"
        [ -n "$COPPICE_CHECKPOINT" ] || { echo saved >state; coppice checkpoint state; exit 7; }
        echo $(cat given - "$COPPICE_CHECKPOINT") $OWN "$WORD" >out""")
    assert sh("cat out") == 'given given saved own a $(b) "c"\n', printed
    await_output("version-1", "coppice task 1.1.1")


def limits():
    """--ram, adoption, and one signal for a cancel"""
    assert "out of memory" in run(f"-f {IMAGE} --attempts=1 --ram=100M", "dd if=/dev/zero of=/dev/null bs=180M", 137)
    task = run(f"{IMAGE} --stop-timeout=5s",
               "trap 'echo told' TERM; setsid sleep 777 & echo began; while :; do wait || :; done")
    await_output("began", f"coppice logs {task}")
    sh(f"kill -9 {json.loads(sh('coppice nodes --json'))['pid']}")
    await_output("adopts 1 commands", "journalctl -u coppice -n 20")
    sh(f"coppice cancel {task}; coppice watch {task}", 1)
    assert sh(f"coppice logs --attempt=1 {task}").count("told") == 1


def registry():
    """a tag that moves between two attempts, wrong names, and a registry that is away"""
    task = run(f"-w {IMAGE} --split=2 --pool=one:1 --attempts=1",
               "cat /version; [ $COPPICE_PIECE$COPPICE_ATTEMPT != 01 ]", 1).split()[0]
    push(2)
    sh(f"coppice retry {task}; coppice watch {task}")
    assert sh(f"coppice logs {task}/0; coppice logs {task}/1").count("version-1") == 2
    assert "manifest unknown" in run(f"-f --attempts=1 {IMAGE.replace('tool:1', 'tool:9')}", "true", 125)
    assert "--image-login" in run(f"-f --attempts=1 {IMAGE.split()[0]}", "true", 125)
    sh("systemctl stop docker-registry")
    task = run(f"{IMAGE} --attempts=1", "cat /version")
    await_output("registry", "coppice status")
    sh(f"systemctl start docker-registry; coppice watch {task}")
    await_output("version-2", f"coppice logs {task}")


def archives():
    """archives in the formats of OCI and Docker, and a SIF file"""
    sh("[ -e tool.sif ] || apptainer build tool.sif oci-archive:tool.tar")
    for file in "tool.tar", "saved.tar", "saved.tar.gz", "tool.sif":
        assert "version-2" in run(f"-f --attempts=1 --image={file}", "cat /version")


def short_names():
    """names without a host, with a local registry in the place of Docker Hub"""
    for name in "tool:1", "docker://docker.io/tool:1":
        assert "version-2" in run(f"-f --attempts=1 --image={name} --product=hub", "cat /version")
        last = json.loads(sh("coppice environments --json").splitlines()[0])
        assert name.endswith(last["source"]), last
        sh(f"coppice environments --remove {last['id']}")


def service():
    """a service keeps its digest, takes a new one in a restart, and is rolled back"""
    pathlib.Path("web").write_text(f"[service.web]\nimage = {REGISTRY}/team/tool:1\nimage_login = LOGIN\n"
                                   "min_healthy = 0s\ncommand = httpd -f -p 127.0.0.1:{port} -h /\n")
    sh("coppice service apply --wait web")
    push(1)
    for step, version in ("service apply", 2), ("regenerate", 2), ("service restart", 1), ("service rollback", 2):
        sh(f"coppice {step} --wait web")
        assert sh("busybox wget -qO- http://127.0.0.1:7480/s/web/version") == f"version-{version}\n", step
    sh("coppice service remove --wait web")


def main():
    os.environ |= {"PATH": "/usr/sbin:/usr/bin:/opt/apptainer/bin", "HOME": "/root"}
    os.chdir("/root")
    sh(SETUP)
    print(sh("apptainer --version"), end="")
    push(1)
    sh("cd /var/lib/docker-registry/docker/registry/v2/repositories; ln -s team library")
    for user in "coppice", "root":
        restart_as(user)
        for check in protocol, limits, registry, archives, short_names, service:
            check()
            print(f"as {user}: {check.__doc__}")
        sh("pgrep -af '[s]leep 777|[h]ttpd|[A]pptainer|[f]use-overlayfs'", 1)
        assert "environments" not in sh("cat /proc/[0-9]*/mountinfo", None)
        print(f"as {user}: no process or mount is left")
    print("images work as they should")


main()
