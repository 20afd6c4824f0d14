import type { OpenContext } from "@mqb/sdk";
import { TABLE_SINKS } from "@mqb/sql/unstable";
import { MirrorSink } from "./mirror-sink.ts";
import type { MirrorTarget } from "./target.ts";

type Context = Pick<OpenContext, "local" | "route">;

/** Returns the route's SQL sinks that apply changes, and takes control of them if the mirror has not done so yet. */
export function mirrorTargets(context: Context): MirrorTarget[] {
  const targets: MirrorTarget[] = [];
  for (const sink of TABLE_SINKS.of(context)) {
    const { changes } = sink;
    if (!changes) continue;
    changes.controller ??= new MirrorSink(changes, sink);
    if (changes.controller instanceof MirrorSink) targets.push(changes.controller);
  }
  return targets;
}

/** Whether all sinks skip a replayed change by its position, so that it cannot duplicate a row that has no key. */
export function skipsReplays(context: Context): boolean {
  const sinks = [...TABLE_SINKS.of(context)];
  return sinks.length > 0 && sinks.every(({ changes }) => changes?.positions.skipsReplays);
}
