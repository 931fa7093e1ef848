// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"

namespace coppice::forward {

/// Replaces the body of a 401 from a private service with an HTML help page if
/// *x* comes from a browser, which cannot send a token with a link.
inline void explain_to_browser(const http::request& x,
                               http::response& refusal) {
  if (refusal.status != 401 || x.method != "GET"
      || http::find_header(x.headers, "accept").find("text/html")
           == std::string_view::npos)
    return;
  refusal.type = "text/html; charset=utf-8";
  refusal.body = R"(<!doctype html><html lang=en><title>Private service</title>
<h1>This service is private</h1>
<p>It needs a token, and a browser cannot send one with a link. Run this command
on your machine, and open the address that it prints:</p>
<pre>coppice forward SERVICE</pre>
<p>To open the service to everybody, set <code>access = public</code> in its
definition.</p></html>
)";
}

} // namespace coppice::forward
