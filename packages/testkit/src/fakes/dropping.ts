import {
  ACK,
  type Delivery,
  defineMiddleware,
  type Message,
  type MiddlewareDefinition,
  scatter,
} from "@mqb/core/plugin";
import { ANY_CONFIG } from "./plugin.ts";

/** An input middleware that drops matching messages. */
export function dropping(drops: (message: Message) => boolean): MiddlewareDefinition {
  return defineMiddleware({
    description: "Drops messages, for tests.",
    schema: ANY_CONFIG,
    input: (inner, _, { accounting }) => ({
      async receive(max, signal): Promise<Delivery> {
        const delivery = await inner.receive(max, signal);
        const { batch } = delivery;
        const retained = Uint32Array.from(
          Array.from(batch, (message, i) => (drops(message) ? -1 : i)).filter((i) => i >= 0),
        );
        if (retained.length === batch.length) return delivery;
        accounting.settle("filtered", batch.length - retained.length);
        return {
          batch: batch.select(retained),
          commit: (dispositions) =>
            delivery.commit(dispositions && scatter(batch.length, retained, dispositions, ACK, ACK)),
        };
      },
      close: () => inner.close(),
      ...(inner.status && { status: () => inner.status!() }),
    }),
  });
}
