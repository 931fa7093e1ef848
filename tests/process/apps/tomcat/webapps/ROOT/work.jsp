<%--
  SPDX-FileCopyrightText: 2026 The Coppice contributors
  SPDX-License-Identifier: BSD-3-Clause

  Each request makes garbage and replaces an entry of a cache, so that garbage reaches the old generation, too. It also
  leaks APP_LEAK bytes. APP_VERSION is part of each answer; APP_FAULT is "broken" or "crashing".
--%>
<%@ page session="false" contentType="text/plain" trimDirectiveWhitespaces="true" %>
<%@ page import="java.util.*, java.util.concurrent.*, java.util.concurrent.atomic.*" %>
<%!
  static final String FAULT = System.getenv("APP_FAULT");
  static final int LEAK = Integer.parseInt(System.getenv().getOrDefault("APP_LEAK", "0"));
  static final int POSTS_UNTIL_CRASH = 5;

  final AtomicInteger requests = new AtomicInteger();
  final AtomicInteger posts = new AtomicInteger();
  final byte[][] cache = new byte[256][];
  final Queue<byte[]> leaked = new ConcurrentLinkedQueue<>();
  volatile byte[] garbage;
%>
<%
  if ("broken".equals(FAULT)) {
    response.sendError(500, "this version is broken");
    return;
  }
  if (request.getServletPath().equals("/work")) {
    if ("crashing".equals(FAULT) && request.getMethod().equals("POST") && posts.incrementAndGet() == POSTS_UNTIL_CRASH)
      Runtime.getRuntime().halt(1);
    garbage = new byte[256 * 1024];
    cache[requests.incrementAndGet() % cache.length] = new byte[32 * 1024];
    if (LEAK > 0)
      leaked.add(new byte[LEAK]);
  }
  out.print(System.getenv("APP_VERSION") + " " + System.getenv("COPPICE_EPOCH"));
%>
