import type { OutputCapabilities, ResolvedChild } from "@mqb/core/plugin";

/** A composite sink offers the guarantees that all children share, and has the requirements of any child. */
export function combined(children: readonly ResolvedChild[]): OutputCapabilities {
  const all = children.map((child) => child.output).filter((one) => one !== undefined);
  const requiresPositions = all.find((one) => one.requiresPositions !== undefined)?.requiresPositions;
  return {
    confirms: all.every((one) => one.confirms),
    replies: all.some((one) => one.replies),
    ordered: all.some((one) => one.ordered),
    idempotent: all.every((one) => one.idempotent),
    ...(requiresPositions === undefined ? {} : { requiresPositions }),
  };
}
