import { testConnector } from "@mqb/testkit";
import { beforeAll, describe, it } from "vitest";
import { connectorOn, kinds } from "./connectors.ts";
import { SPARE } from "./server.ts";
import { killSpare, restartSpare, startSpare } from "./spare.ts";

beforeAll(startSpare, 150_000);

for (const kind of kinds) {
  const named = {
    describe: (title: string, body: () => void) => describe(`${title}, ${kind.name}`, body),
    it,
  };
  testConnector(named, {
    ...connectorOn(SPARE, kind, { restart: restartSpare, kill: killSpare }),
    subset: "restart",
  });
}
