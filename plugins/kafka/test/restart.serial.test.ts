import { testConnector } from "@mqb/testkit";
import { beforeAll, describe, it } from "vitest";
import { connectorOn } from "./connector.ts";
import { withKafka } from "./server.ts";
import { killSpare, restartSpare, SPARE_URL, startSpare } from "./spare.ts";

/** A broker may take a minute to be back on a busy machine. */

await withKafka(() => {
  beforeAll(startSpare, 150_000);
  testConnector(
    { describe, it },
    { subset: "restart", ...connectorOn(SPARE_URL, { restart: restartSpare, kill: killSpare }) },
  );
});
