<?xml version="1.0" encoding="UTF-8"?>
<!--
  SPDX-FileCopyrightText: 2026 The Coppice contributors
  SPDX-License-Identifier: BSD-3-Clause
-->
<!-- Two JVMs run from this folder during an overlap: no shutdown port, and a work folder for each. -->
<Server port="-1">
  <Service name="Catalina">
    <Connector address="127.0.0.1" port="${http.port}"/>
    <Engine name="Catalina" defaultHost="localhost">
      <Host name="localhost" appBase="webapps" workDir="work/${http.port}" unpackWARs="false" autoDeploy="false"/>
    </Engine>
  </Service>
</Server>
