import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";
import { BROKER_URL } from "./broker.ts";
import { fixture } from "./fixture.ts";

const sample = { url: BROKER_URL, queue: "q" };
const tested = { plugin, endpoint: "amqp", config: { input: sample, output: sample } };

describe("classic queue", () => testConnector({ describe, it }, { ...tested, fixture: fixture(BROKER_URL) }));

describe("quorum queue", () => {
  const quorum = fixture(BROKER_URL, { "x-queue-type": "quorum" });
  testConnector({ describe, it }, { ...tested, fixture: quorum, subset: "smoke" });
});
