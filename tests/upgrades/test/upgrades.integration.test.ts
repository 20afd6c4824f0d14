import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readFixture, recordedScenarios, releasesOf } from "../src/fixtures.ts";
import { Installation, type Snapshot } from "../src/installation.ts";
import { AFTER_UPGRADE, BEFORE_UPGRADE, edit, type Raise } from "../src/scenario.ts";
import { SCENARIOS } from "../src/scenarios/index.ts";

const DAMAGE: Record<string, (content: string) => string> = {
  emptied: () => "",
  truncated: (content) => content.slice(0, 5),
  overwritten: () => "the output of another program\n".repeat(200),
};

it("has a fixture of every scenario, and a scenario for every fixture", () => {
  expect(recordedScenarios().sort()).toEqual(Object.keys(SCENARIOS).sort());
});

// The tests of one scenario share its folder and databases.
describe.concurrent.each(Object.entries(SCENARIOS))("%s", (name, scenario) => {
  const installation = new Installation(name);
  const releases = releasesOf(name);
  const inTurn = { concurrent: false };

  beforeAll(() => installation.connect(scenario.servers));
  afterAll(() => installation.close());

  async function upgrade(snapshot: Snapshot): Promise<void> {
    await installation.restore(snapshot);
    await scenario.afterRestore?.(installation);
    await scenario.feed(installation, AFTER_UPGRADE);
  }

  async function expectRejected(change: Raise, error: RegExp, maintenance: readonly string[] = []): Promise<void> {
    const fixture = readFixture(releases.at(-1) ?? "", name);
    const changed = change(fixture);
    const protectedEntries = async (): Promise<Snapshot> => {
      const entries = Object.entries(await installation.snapshot());
      return Object.fromEntries(entries.filter(([key]) => key in changed || !scenario.mayChange?.test(key)));
    };

    await upgrade({ ...fixture, ...changed });
    const before = await protectedEntries();

    for (const command of [scenario.command, ...maintenance]) {
      const { code, stdout, stderr } = await installation.run(command);
      expect(stdout + stderr, command).toMatch(error);
      expect(stdout + stderr, command).not.toMatch(/retrying|reconnecting/i);
      expect(code, command).toBeGreaterThan(0);
      expect(await protectedEntries(), command).toEqual(before);
    }
  }

  it.each(releases)("resumes the state of %s without loss or repetition", inTurn, async (release) => {
    await upgrade(readFixture(release, name));
    await (scenario.resume?.(installation) ?? installation.succeed(scenario.command));

    expect(await scenario.delivered(installation)).toEqual([...BEFORE_UPGRADE, ...AFTER_UPGRADE]);
  });

  for (const [format, raise] of Object.entries(scenario.formats)) {
    it(`rejects a newer ${format} and leaves it unchanged`, inTurn, () =>
      expectRejected(raise, /was written by a newer mqb.*run the newer release again/s, scenario.maintenance),
    );
  }

  for (const file of scenario.headers ?? []) {
    it.each(Object.entries(DAMAGE))(`rejects ${file} if it was %s, and leaves it unchanged`, inTurn, (kind, damage) =>
      // A truncated checkpoint still begins like one, so it is reported as invalid, and a command may repair it.
      kind === "emptied"
        ? expectRejected(edit(file, damage), /has no valid header.*restore it from a backup/s, scenario.maintenance)
        : expectRejected(edit(file, damage), /has no valid header|is not valid JSON/),
    );
  }
});

describe("an emptied SQLite store", () => {
  const installation = new Installation("emptied-sqlite");
  const command =
    'copy "file:in.jsonl?mode=group_subscribe&group_id=g&checkpoint_store=sqlite://state.db" out.jsonl --drain';
  const files = { "files/in.jsonl": '{"id":1}\n', "files/state.db": "" };
  afterAll(() => installation.close());

  it("counts as new, with a warning", async () => {
    await installation.restore(files);

    // Start a new process, because mqb warns only about a file that is older than its process.
    const mqb = installation.start(command);
    expect(await mqb.ended, mqb.stderr).toMatchObject({ code: 0 });
    expect(mqb.stderr).toContain("state.db is empty");
  });

  it("is rejected if it has a log, which SQLite would delete", async () => {
    await installation.restore({ ...files, "files/state.db-wal": "commits" });
    expect((await installation.run(command)).stderr).toContain("state.db has no valid header");
    expect(installation.files.read("state.db-wal")).toBe("commits");
  });
});
