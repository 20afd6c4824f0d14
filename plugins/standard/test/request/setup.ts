import type { OutputCapabilities } from "@mqb/core/plugin";
import { CollectingPublisher, FakeClock, fakeContext } from "@mqb/testkit";
import standard from "../../src/index.ts";

export interface RequestOptions {
  readonly discards?: boolean;
  /** The behavior of `forward_to` is to reply. */
  readonly replies?: boolean;
}

/** A request from one collecting sink to another. */
export async function setUp({ discards = false, replies = false }: RequestOptions = {}) {
  const to = new CollectingPublisher();
  const forward = new CollectingPublisher();
  const opened: string[] = [];
  /** While set, opening `to` fails with this error. */
  const down: { error?: unknown } = {};
  const clock = new FakeClock();
  const declared: OutputCapabilities = {
    confirms: true,
    replies: replies,
    ordered: false,
    idempotent: false,
  };
  const context = fakeContext({
    clock,
    side: "output",
    path: "output",
    declared,
    nested: {
      async openPublisher(_, path) {
        opened.push(String(path));
        if (path === "forward_to") return forward;
        if (down.error !== undefined) throw down.error;
        return to;
      },
    },
  });
  const open = async () =>
    standard.endpoints!["request"]!.output!.open({ to: {}, forward_to: discards ? null : { sink: {} } }, context);
  return { to, forward, opened, down, clock, context, open };
}
