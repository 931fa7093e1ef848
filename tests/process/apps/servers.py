# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Installs each of the three apps in a folder of the trial, and returns the settings of its service."""

import os
import pathlib
import shutil
import subprocess

SOURCES = pathlib.Path(__file__).resolve().parent
DJANGO_HOST = "django.example.org"
USER, PASSWORD = "ada", "correct horse"

# The settings that all these services share.
COMMON = {"access": "public", "health_path": "/health", "overlap": "yes", "env.APP_VERSION": "v1"}


def django(folder):
    shutil.copytree(SOURCES / "django", folder)
    environment = {**os.environ, "DJANGO_SETTINGS_MODULE": "settings", "DJANGO_SUPERUSER_PASSWORD": PASSWORD}
    for words in ["migrate"], ["createsuperuser", "--no-input", f"--username={USER}", "--email=ada@example.org"]:
        subprocess.run(["/usr/bin/python3", "-m", "django", *words], cwd=folder, env=environment,
                       stdout=subprocess.DEVNULL, check=True)
    return {
        **COMMON,
        "command": "/usr/bin/gunicorn --bind 127.0.0.1:{port} --workers 2 'django.core.wsgi:get_wsgi_application()'",
        "working_folder": folder,
        "env.DJANGO_SETTINGS_MODULE": "settings",
        "host": DJANGO_HOST,
    }


def tomcat(folder):
    shutil.copytree(SOURCES / "tomcat", folder)
    (folder / "temp").mkdir()
    return {
        **COMMON,
        "command": "/usr/share/tomcat10/bin/catalina.sh run",
        "env.CATALINA_BASE": folder,
        "env.CATALINA_OPTS": "-Dhttp.port={port} -Xmx192m -XX:+UseG1GC -XX:+ExitOnOutOfMemoryError",
        "start_timeout": "60s",
        "gauge.heap.metric": 'jvm_memory_pool_collection_used_bytes{pool="G1 Old Gen"}',
        "gauge.heap.limit": "128MiB",
    }


def chat(folder, modules):
    shutil.copytree(SOURCES / "chat", folder)
    (folder / "node_modules").symlink_to(modules / "node_modules")
    return {
        **COMMON,
        "command": f"{shutil.which('node')} server.mjs",
        "working_folder": folder,
        "instances": 2,
        "sticky": "cookie",
        "max_body": "2GiB",
    }
