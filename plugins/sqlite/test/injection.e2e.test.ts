import { TempDir } from "@mqb/testkit";
import { afterAll, beforeAll } from "vitest";
import { testInjection } from "../../../packages/sql/test/injection.ts";
import plugin from "../src/index.ts";
import { sql } from "./endpoints.ts";

let dir: TempDir;
beforeAll(async () => {
  dir = await TempDir.create();
});
afterAll(() => dir.remove());

testInjection({
  plugin,
  url: () => `sqlite://${dir.file("s.db")}`,
  sql: (statement) => sql(dir.file("s.db"), statement),
  quote: '"',
});
