import type { ProbeResult } from "@mqb/core/plugin";

/** Probe for composite endpoints, whose children are probed separately. */
export async function probeNothing(): Promise<readonly ProbeResult[]> {
  return [{ check: "reachable", ok: true, detail: "its endpoints are probed separately" }];
}
