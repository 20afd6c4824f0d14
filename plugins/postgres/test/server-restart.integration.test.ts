import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { connectorOn, kinds } from "./connectors.ts";
import { SPARE } from "./server.ts";

const spare = lockServer("postgres-spare");

for (const kind of kinds) {
  const named = {
    describe: (title: string, body: () => void) => describe(`${title}, ${kind.name}`, body),
    it,
  };
  testConnector(named, {
    ...connectorOn(SPARE, kind, spare),
    subset: "restart",
  });
}
