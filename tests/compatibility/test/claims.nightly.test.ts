import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { brokers } from "./claims/brokers.ts";
import { defaults } from "./claims/defaults.ts";
import { documents } from "./claims/documents.ts";
import { files } from "./claims/files.ts";
import { http } from "./claims/http.ts";
import { middlewares } from "./claims/middlewares.ts";
import { sql } from "./claims/sql.ts";
import { observe, PYTHON, ROOT } from "./lab.ts";
import { longForm } from "./long-form/index.ts";

beforeAll(() => void execFileSync(join(ROOT, "bench/peers/install.sh")), 600_000);

test("the page names the installed version of mq-bridge", () => {
  const version = execFileSync(PYTHON, [join(ROOT, "bench/peers/mq_bridge_route.py"), "--version"]);
  const page = readFileSync(join(ROOT, "docs/compatibility.md"), "utf8");
  expect(page).toContain(`compares with mq-bridge ${version.toString().trim()}.`);
});

const differences = Object.entries({ files, middlewares, http, sql, documents, brokers, defaults });
const agreements = Object.entries(longForm).map(([subject, claims]) => [`long form: ${subject}`, claims] as const);

describe.each([...differences, ...agreements])("%s", (_, claims) => {
  for (const claim of claims)
    test.concurrent(claim.title, { timeout: 180_000 }, async ({ expect }) => {
      const theirs = await observe(claim, "mqBridge");
      expect(theirs.seen, `mq-bridge\n${theirs.log}`).toEqual(claim.expected.mqBridge);
      const ours = await observe(claim, "mqb");
      expect(ours.seen, `mqb\n${ours.log}`).toEqual(claim.expected.mqb);
      expect(ours.log).toContain(claim.expected.log ?? "");
    });
});
