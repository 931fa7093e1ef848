# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A login page, and a form for those who have logged in. APP_VERSION is part of each answer."""

import itertools
import os
import signal

from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import LoginView
from django.http import HttpResponse
from django.shortcuts import render
from django.urls import path

POSTS_UNTIL_CRASH = 5

posts = itertools.count(1)


@login_required
def work(request):
    if request.method == "POST" and os.environ.get("APP_FAULT") == "crashing" and next(posts) == POSTS_UNTIL_CRASH:
        # Kill gunicorn's master too, or it would just replace this worker.
        os.kill(os.getppid(), signal.SIGKILL)
        os.kill(os.getpid(), signal.SIGKILL)
    return render(request, "form.html", {"signature": f"{os.environ['APP_VERSION']} {os.environ['COPPICE_EPOCH']}"})


urlpatterns = [
    path("health", lambda request: HttpResponse("ok")),
    path("login", LoginView.as_view(template_name="form.html")),
    path("work", work),
]
