import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { withUnreleased } from "../upgrades/changesets.mjs";
import { alteredFixtures, unannouncedBreaks } from "../upgrades/problems.mjs";
import { DESCRIBED, surfaceOf } from "../upgrades/surface.mjs";
import { root } from "../workspace.mjs";

it("the surface has names and defaults of every kind", () => {
  expect(surfaceOf(root)).toMatchObject({
    "@mqb/bridge Bridge sendBatch": "",
    "@mqb/core OpenContext acks": "",
    "@mqb/core API_VERSION": expect.stringMatching(/^\d+$/),
    "@mqb/sdk definePlugin": "",
    "endpoints sled input": "",
    "endpoints sled delete_after_read": "false",
    "endpoints file csv separator": expect.any(String),
    "endpoints file mode group_subscribe": "",
    "configuration max_attempts": expect.any(String),
    "mqb run --shutdown-timeout": "5s",
    "mqb -c": "config.yml or mqb.yaml",
    "mqb MQB_PLUGIN_DIR": "",
    "errors MQB_STORE_NEWER": "",
    "errors MQB_CONFIG_CYCLE": "",
  });
});

describe("a break", () => {
  const released = { "endpoints a": "", "endpoints a size": "5", "endpoints a mode": `\`fast\`${DESCRIBED}` };
  const changed = (option: string, value: string) => ({ ...released, [`endpoints a ${option}`]: value });
  const { "endpoints a size": _, ...withoutSize } = released;

  it.each([
    ["size", withoutSize, "endpoints a size: was removed"],
    ["size", changed("size", "6"), "endpoints a size: its default changed from 5 to 6"],
    ["mode", changed("mode", `\`safe\`${DESCRIBED}`), "endpoints a mode: its default changed"],
    ["a", {}, "endpoints a: was removed"],
  ])("of %s is reported once, until a changeset names it", (name, current, problem) => {
    const unrelated = `The ${name} of \`max_${name}\`.`;
    expect(unannouncedBreaks(released, current, [unrelated])).toEqual([expect.stringContaining(problem)]);
    expect(unannouncedBreaks(released, current, [`Write \`${name}: 5\`.`])).toEqual([]);
  });

  it("is neither a new name nor a reworded description", () => {
    expect(unannouncedBreaks(released, { ...changed("mode", ""), "endpoints b": "" }, [])).toEqual([]);
  });
});

it("a fixture must exist, and have its recorded checksum", () => {
  const folder = mkdtempSync(join(tmpdir(), "mqb-guard-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "fixtures"));
  const lines = ["kept", "edited", "deleted"].map((name) => `${hash("sha256", "{}")}  fixtures/${name}.json\n`);
  writeFileSync(join(folder, "fixtures.sha256"), lines.join(""));
  for (const [name, text] of Object.entries({ kept: "{}", edited: "{ }", added: "{}" }))
    writeFileSync(join(folder, `fixtures/${name}.json`), text);

  expect(alteredFixtures(folder).map((problem) => problem.split(";")[0])).toEqual([
    "fixtures/edited.json was changed",
    "fixtures/deleted.json was deleted",
    "fixtures/added.json has no checksum",
  ]);
});

it("the changelog lists exactly the pending changesets", () => {
  const released = "# Changelog\n\n## 0.1.0\n\nFirst.\n";
  const pending = withUnreleased(released, ["One\nline more.", "Two."]);

  expect(pending).toBe("# Changelog\n\n## Unreleased\n\n- One\n  line more.\n- Two.\n\n## 0.1.0\n\nFirst.\n");
  expect(withUnreleased(pending, [])).toBe(released);
});
