import { ACK, type Delivery, type Disposition, NACK } from "@mqb/core/plugin";
import { type InputWrap, type OutputWrap, passConsumer, passPublisher } from "../support/middlewares.ts";
import type { MiddlewareFault, MiddlewareFaults } from "./middleware-fault.ts";

const none = undefined as never;

/** An input middleware that transforms each delivery. */
function receiving(change: (delivery: Delivery) => Delivery | Promise<Delivery>): InputWrap {
  return (inner) => ({
    ...passConsumer(inner, none),
    receive: async (max, signal) => change(await inner.receive(max, signal)),
  });
}

function mapCommit(change: (dispositions: readonly Disposition[] | undefined, length: number) => Disposition[]) {
  return receiving((delivery) => ({
    ...delivery,
    commit: (dispositions) => delivery.commit(change(dispositions, delivery.batch.length)),
  }));
}

const losesFirst: OutputWrap = (inner) => ({
  ...passPublisher(inner, none),
  async send(batch, signal) {
    await inner.send(batch.select(Uint32Array.from({ length: batch.length - 1 }, (_, i) => i + 1)), signal);
    return undefined;
  },
});

const swallows: OutputWrap = (inner) => ({
  ...passPublisher(inner, none),
  async send(batch, signal) {
    await inner.send(batch, signal);
    return undefined;
  },
});

const resolvesEarly: OutputWrap = (inner) => ({
  ...passPublisher(inner, none),
  async send(batch, signal) {
    inner.send(batch, signal).catch(() => {});
    return undefined;
  },
});

const FAULTS: readonly [name: string, scenario: string, input: InputWrap, output: OutputWrap][] = [
  [
    "loses messages silently",
    "every message arrives once and is acked",
    receiving((delivery) => ({ ...delivery, batch: delivery.batch.select(new Uint32Array(0)) })),
    losesFirst,
  ],
  [
    "hides rejections or never acks",
    "a permanently rejected message is dropped alone and counted",
    mapCommit((_, length) => new Array<Disposition>(length).fill(NACK)),
    swallows,
  ],
  [
    "treats a failure as a success",
    "temporarily failing messages are redelivered until they arrive",
    mapCommit((_, length) => new Array<Disposition>(length).fill(ACK)),
    swallows,
  ],
  [
    "acknowledges too early",
    "stopping mid-stream acks only delivered messages",
    receiving(async (delivery) => {
      await delivery.commit();
      return { ...delivery, commit: async () => {} };
    }),
    resolvesEarly,
  ],
];

export const routeFaults: MiddlewareFaults = Object.fromEntries(
  FAULTS.flatMap(([name, scenario, input, output]) =>
    [1, 8].flatMap((concurrency): [string, MiddlewareFault][] => [
      [
        `${name}, on an input with concurrency ${concurrency}`,
        { scenario: `on an input with concurrency ${concurrency}: ${scenario}`, input },
      ],
      [
        `${name}, on an output with concurrency ${concurrency}`,
        { scenario: `on an output with concurrency ${concurrency}: ${scenario}`, output },
      ],
    ]),
  ),
);
