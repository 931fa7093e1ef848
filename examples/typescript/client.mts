// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Submits a command, and waits for its end. The types come from the gateway:
//
//   npx openapi-typescript http://127.0.0.1:7480/v1/openapi.json -o coppice.d.ts

import createClient from "openapi-fetch";
import type { components, paths } from "./coppice.js";

type Task = components["schemas"]["Task"];

export async function run(baseUrl: string, argv: string[]): Promise<Task> {
  const client = createClient<paths>({ baseUrl });
  const accepted = await client.POST("/v1/tasks", { body: { kind: "exec", exec: { argv } } });
  if (accepted.error) throw new Error(accepted.error.detail);
  const params = { path: { id: accepted.data.id }, query: { wait: "60s" } };
  for (;;) {
    const { data, error } = await client.GET("/v1/tasks/{id}", { params });
    if (error) throw new Error(error.detail);
    if (data.state !== "WAITING" && data.state !== "LEASED" && data.state !== "RUNNING") return data;
  }
}

export async function list(baseUrl: string, state: Task["state"]): Promise<Task[]> {
  const client = createClient<paths>({ baseUrl });
  const { data, error } = await client.GET("/v1/tasks", { params: { query: { state: [state] } } });
  if (error) throw new Error(error.detail);
  return data.tasks ?? [];
}
