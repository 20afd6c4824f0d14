import type { Consumer, MessageBatch, OpenContext, Template } from "@mqb/sdk";
import { wrapConsumer } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { withMetadata } from "../batch/with-metadata.ts";

const KEY = "mqb.id";
const WARNED = "id warned";

type Context = Pick<OpenContext, "log" | "route" | "session">;

/** Sets the metadata `mqb.id` on each message for which all template values exist. */
export function idConsumer(inner: Consumer, template: Template, context: Context): Consumer {
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      const { batch } = delivery;
      const idOf = batch.length > 0 ? idsOf(batch, template, context) : undefined;
      if (!idOf) return delivery;
      const withIds = withMetadata(batch, (index) => {
        const id = idOf(index);
        return id === undefined ? undefined : new Map(batch.metadata(index)).set(KEY, id);
      });
      return {
        batch: withIds,
        commit: (dispositions) => delivery.commit(dispositions),
        unsafeRecycle: () => delivery.unsafeRecycle?.(),
      };
    },
  });
}

/** Returns a function from index to id, or undefined if no message has an id. Deterministic ids are rendered lazily. */
function idsOf(
  batch: MessageBatch,
  template: Template,
  context: Context,
): ((index: number) => string | undefined) | undefined {
  const lazy = template.repeatable;
  const ids = lazy ? undefined : new Array<string | undefined>(batch.length);
  let missing = 0;
  for (let i = 0; i < batch.length; i++) {
    if (ids) ids[i] = template.resolve(batch, i);
    if (ids ? ids[i] === undefined : !template.resolves(batch, i)) missing += 1;
  }
  if (missing > 0) warnMissing(missing, context);
  if (missing === batch.length) return undefined;
  return (index) => (ids ? ids[index] : template.resolve(batch, index));
}

/** Warns once per route, because such messages usually recur. */
function warnMissing(count: number, { log, route, session }: Context): void {
  const text = `${count} message(s) got no ${KEY}: a template value is missing`;
  if (session.has(WARNED)) log.debug(text, { route });
  else log.warn(text, { route });
  session.set(WARNED, true);
}
