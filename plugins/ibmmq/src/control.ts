import type { ControlKey } from "@mqb/sdk";

/** The metadata that the endpoint interprets. */
export const controlMetadata: readonly ControlKey[] = [
  {
    key: "mqb.src.ibmmq_expiry",
    effect: "the queue manager discards the message after that many tenths of a second",
    enabledBy: "an ibmmq input",
    hostileValue: "1",
  },
  {
    key: "mqb.src.ibmmq_*",
    effect: "restores the message descriptor and the properties",
    enabledBy: "an ibmmq input",
    hostileValue: "1",
  },
];
