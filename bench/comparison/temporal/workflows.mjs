// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// @ts-expect-error Only bench/compare installs it.
import { proxyActivities, proxyLocalActivities } from '@temporalio/workflow';

const limits = { startToCloseTimeout: '10 minutes' };

/** The cheapest durable task: a workflow without an activity. */
export async function task() {}

/** A local activity saves a trip through the server. */
export async function command() {
  await proxyLocalActivities(limits).runTrue();
}

/**
 * Local activities would not be durable one by one.
 * @param {number} steps
 */
export async function chain(steps) {
  for (let i = 0; i < steps; ++i) await proxyActivities(limits).nothing();
}
