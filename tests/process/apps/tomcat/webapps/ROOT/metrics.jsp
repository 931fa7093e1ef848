<%--
  SPDX-FileCopyrightText: 2026 The Coppice contributors
  SPDX-License-Identifier: BSD-3-Clause

  What each pool of the heap held after it was last collected, in Prometheus' text format.
--%>
<%@ page session="false" contentType="text/plain; version=0.0.4" trimDirectiveWhitespaces="true" %>
<%@ page import="java.lang.management.*" %>
<%
  if (request.getHeader("X-Forwarded-For") != null) { // A visitor: the node asks directly.
    response.sendError(404);
    return;
  }
  for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans())
    if (pool.getCollectionUsage() != null)
      out.println("jvm_memory_pool_collection_used_bytes{pool=\"" + pool.getName() + "\"} "
                  + pool.getCollectionUsage().getUsed());
%>
