import {
  type Diagnostic,
  defineMiddleware,
  type InputCapabilities,
  type MiddlewareContext,
  sessionKey,
} from "@mqb/sdk";
import { stageConsumer } from "@mqb/sdk/unstable";
import { type WeakJoinSettings, weakJoinSchema } from "./config.ts";
import { JoinConsumer } from "./consumer.ts";
import { detachBatches, Groups, type JoinState } from "./groups.ts";
import { textOnly } from "./text-only.ts";

export const weakJoin = defineMiddleware({
  description: "Joins related messages into one",
  schema: weakJoinSchema,
  readOnly: true,
  commands: { state: () => ({ consequence: "messages that reach different processes are not joined" }) },
  effects: () => ({
    losesPositions: true,
    keepsBatches: true,
    writes: { metadata: ["generated"] },
    hazard: {
      reason: "may join other messages on a replay",
      remedy: "write the branches to a table and join them there",
    },
  }),
  input: (inner, settings, context) =>
    new JoinConsumer(stageConsumer(inner, textOnly, context), settings, getState(settings, context), context),
  inputCapabilities: (below, { ack }) => ({
    ...below,
    // Source batches are committed in order here, regardless of the order of joined messages.
    orderedCommit: false,
    stableIds: false,
    positions: "none",
    ...(ack === "on_receive" ? { redelivery: "none", replies: false } : {}),
  }),
  check,
});

const STATE = sessionKey<JoinState>("weak_join");

/** Groups survive a reconnect only if the source does not redeliver their messages. */
function getState(settings: WeakJoinSettings, { session, below }: MiddlewareContext<InputCapabilities>): JoinState {
  const existing = session.get(STATE);
  if (existing) {
    // Their batches belong to the closed consumer.
    existing.groups.detachBatches();
    for (const { group } of existing.ready) detachBatches(group);
    return existing;
  }
  const redelivers = below.redelivery !== "none";
  const state: JoinState = {
    groups: new Groups(settings),
    ready: [],
    survivesReconnect: settings.ack === "on_receive" || !redelivers,
  };
  if (state.survivesReconnect) session.set(STATE, state);
  return state;
}

function check({ required, branch_by }: WeakJoinSettings): Diagnostic[] {
  if (required.length === 0 || branch_by != null) return [];
  return [
    {
      level: "warning",
      path: ["required"],
      code: "MQB_CONFIG_NO_EFFECT",
      message: "`required` has no effect without `branch_by`: groups are completed by message count",
      hint: "name the metadata key of the branch in `branch_by`",
    },
  ];
}
