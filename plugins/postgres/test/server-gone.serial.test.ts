import { testConnector } from "@mqb/testkit";
import { beforeAll, describe, it } from "vitest";
import { connectorOn, kinds } from "./connectors.ts";
import { SPARE } from "./server.ts";
import { killSpare, restartSpare, startSpare } from "./spare.ts";

// Skips the cases that already run against the shared server.
const needsIt = Object.assign(
  ((name: string, ...rest: readonly unknown[]) => {
    if (/server that is|survive a server restart/.test(name)) Reflect.apply(it, undefined, [name, ...rest]);
  }) as typeof it,
  it,
);

beforeAll(startSpare, 150_000);

for (const kind of kinds) {
  const named = {
    describe: (title: string, body: () => void) => describe(`${title}, ${kind.name}`, body),
    it: needsIt,
  };
  testConnector(named, connectorOn(SPARE, kind, { restart: restartSpare, kill: killSpare }));
}
