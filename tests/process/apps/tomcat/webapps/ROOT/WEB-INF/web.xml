<?xml version="1.0" encoding="UTF-8"?>
<!--
  SPDX-FileCopyrightText: 2026 The Coppice contributors
  SPDX-License-Identifier: BSD-3-Clause
-->
<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee" version="6.0" metadata-complete="true">
  <servlet>
    <servlet-name>jsp</servlet-name>
    <servlet-class>org.apache.jasper.servlet.JspServlet</servlet-class>
  </servlet>

  <!-- With load-on-startup, the pages are compiled before the first health check is answered. -->
  <servlet>
    <servlet-name>work</servlet-name>
    <jsp-file>/work.jsp</jsp-file>
    <load-on-startup>1</load-on-startup>
  </servlet>
  <servlet>
    <servlet-name>metrics</servlet-name>
    <jsp-file>/metrics.jsp</jsp-file>
    <load-on-startup>2</load-on-startup>
  </servlet>

  <servlet-mapping>
    <servlet-name>work</servlet-name>
    <url-pattern>/work</url-pattern>
    <url-pattern>/health</url-pattern>
  </servlet-mapping>
  <servlet-mapping>
    <servlet-name>metrics</servlet-name>
    <url-pattern>/metrics</url-pattern>
  </servlet-mapping>
</web-app>
