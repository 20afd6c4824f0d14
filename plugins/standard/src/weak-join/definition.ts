import { type Diagnostic, defineMiddleware, type InputCapabilities, type MiddlewareContext } from "@mqb/core/plugin";
import { type WeakJoinSettings, weakJoinSchema } from "./config.ts";
import { JoinConsumer } from "./consumer.ts";
import { detachBatches, Groups, type JoinMemory } from "./groups.ts";

export const weakJoin = defineMiddleware({
  description: "Joins related messages into one",
  schema: weakJoinSchema,
  input: (inner, settings, context) => new JoinConsumer(inner, settings, memoryOf(settings, context), context),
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

/** Groups survive a reconnect only if the source does not redeliver their messages. */
function memoryOf(settings: WeakJoinSettings, { session, below }: MiddlewareContext<InputCapabilities>): JoinMemory {
  const before = session.get("weak_join") as JoinMemory | undefined;
  if (before) {
    // Their batches belong to the closed consumer.
    before.groups.detachBatches();
    for (const { group } of before.ready) detachBatches(group);
    return before;
  }
  const redelivers = below.redelivery !== "none";
  const memory: JoinMemory = {
    groups: new Groups(settings),
    ready: [],
    outlives: settings.ack === "on_receive" || !redelivers,
  };
  if (memory.outlives) session.set("weak_join", memory);
  return memory;
}

function check({ required, branch_by }: WeakJoinSettings): Diagnostic[] {
  if (required.length === 0 || branch_by != null) return [];
  return [
    {
      level: "warning",
      path: ["required"],
      code: "MQB_STANDARD_JOIN_NO_BRANCHES",
      message: "`required` has no effect without `branch_by`: groups are completed by message count",
      hint: "name the metadata key of the branch in `branch_by`",
    },
  ];
}
