import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { CACHE_FOLDER, compileCached, MAX_ENTRIES } from "../src/code-cache.ts";
import { folderPerTest } from "./support/folder.ts";

const home = folderPerTest();
const parent = () => join(home.path, ".cache");
const folder = () => join(parent(), CACHE_FOLDER);
const entries = () => readdirSync(folder()).map((name) => join(folder(), name));
const entry = () => entries()[0]!;

const IS_ROOT = process.geteuid?.() === 0;
const OTHER_USER = 54_321;

beforeEach(() => home.write("script.js", "(() => 'é1')()"));

function compile(environment: NodeJS.ProcessEnv = {}, variant = "copy") {
  return compileCached(join(home.path, "script.js"), variant, { HOME: home.path, ...environment });
}

/** Runs the script as a process would, and returns whether it had to be added to the cache. */
function start(environment?: NodeJS.ProcessEnv, variant?: string): boolean {
  const { script, save } = compile(environment, variant);
  expect(script.runInThisContext()).toBe("é1");
  save?.();
  return save !== undefined;
}

/** `cachedDataRejected` is only set if V8 was given an entry. */
const isGivenToV8 = () => compile().script.cachedDataRejected !== undefined;

describe("the code cache", () => {
  it("is written on first use, for this user only, and then used", () => {
    expect([start(), start()]).toEqual([true, false]);
    expect(compile().script.cachedDataRejected).toBe(false);
    expect([folder(), ...entries()].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600]);
  });

  it("is in XDG_CACHE_HOME, unless that is relative", () => {
    start({ XDG_CACHE_HOME: join(home.path, "elsewhere") });
    expect(readdirSync(join(home.path, "elsewhere", CACHE_FOLDER))).toHaveLength(1);
    expect(start({ XDG_CACHE_HOME: "." })).toBe(false);
  });

  it("is disabled by NODE_DISABLE_COMPILE_CACHE", () => {
    expect(start({ NODE_DISABLE_COMPILE_CACHE: "1" })).toBe(false);
    expect(existsSync(parent())).toBe(false);
  });

  it("is not used for another script of the same length, which V8 would accept", () => {
    start();
    home.write("script.js", "(() => 'é2')()");
    expect(isGivenToV8()).toBe(false);
    expect(compile().script.runInThisContext()).toBe("é2");
  });

  it.each([
    ["version", "v99.0.0"],
    ["arch", "other"],
    ["execArgv", ["--max-old-space-size=100"]],
  ])("depends on process.%s", (property, value) => {
    start();
    const original = Object.getOwnPropertyDescriptor(process, property)!;
    onTestFinished(() => void Object.defineProperty(process, property, original));
    Object.defineProperty(process, property, { value, configurable: true });
    expect(isGivenToV8()).toBe(false);
  });

  it("depends on NODE_OPTIONS and the variant", () => {
    expect([start(), start({ NODE_OPTIONS: "--jitless" }), start({}, "run")]).toEqual([true, true, true]);
    expect(entries()).toHaveLength(3);
  });

  it("replaces an entry without modifying the file that another process may be reading", () => {
    const [first, second] = [compile(), compile()];
    first.save?.();
    const { ino } = statSync(entry());
    second.save?.();
    expect(entries().map((path) => statSync(path).ino === ino)).toEqual([false]);
  });

  it("keeps only the newest entries", () => {
    start();
    utimesSync(entry(), 0, 0);
    for (let index = 1; index <= MAX_ENTRIES; index++) writeFileSync(join(folder(), `old-${index}`), "");
    for (const path of entries().filter((name) => name.includes("old-"))) utimesSync(path, 1, 1);
    start({}, "run");
    expect(entries()).toHaveLength(MAX_ENTRIES);
    expect([start({}, "run"), start()]).toEqual([false, true]);
  });
});

describe("an entry never reaches V8, and is replaced, if it", () => {
  const rewrite = (change: (content: Buffer) => Buffer) => writeFileSync(entry(), change(readFileSync(entry())));
  const DEFECTS: Record<string, () => void> = {
    "is empty": () => rewrite(() => Buffer.alloc(0)),
    "is truncated": () => rewrite((content) => content.subarray(0, -1)),
    "has a flipped bit": () =>
      rewrite((content) => content.fill(content.at(-9)! ^ 1, content.length - 9, content.length - 8)),
    "was copied from another entry": () => {
      start({ XDG_CACHE_HOME: home.path }, "run");
      const [other = ""] = readdirSync(join(home.path, CACHE_FOLDER));
      rewrite(() => readFileSync(join(home.path, CACHE_FOLDER, other)));
    },
    "is writable by the group": () => chmodSync(entry(), 0o620),
    "has a second name": () => linkSync(entry(), join(home.path, "link")),
    "is a symbolic link": () => {
      const path = entry();
      renameSync(path, join(home.path, "target"));
      symlinkSync(join(home.path, "target"), path);
    },
    ...(IS_ROOT && { "belongs to another user": () => chownSync(entry(), OTHER_USER, OTHER_USER) }),
  };

  it.each(Object.entries(DEFECTS))("%s", (_, damage) => {
    start();
    damage();
    expect(isGivenToV8()).toBe(false);
    expect([start(), start()]).toEqual([true, false]);
  });
});

describe("the directory is neither read nor written if it", () => {
  const DEFECTS: Record<string, () => void> = {
    "is writable by the group": () => chmodSync(folder(), 0o770),
    "is writable by others": () => chmodSync(folder(), 0o707),
    "is in a directory that others can write": () => chmodSync(parent(), 0o777),
    "is a symbolic link": () => {
      renameSync(folder(), join(home.path, "target"));
      symlinkSync(join(home.path, "target"), folder());
    },
    "belongs to another user": () => void vi.spyOn(process, "geteuid").mockReturnValue(OTHER_USER),
  };

  it.each(Object.entries(DEFECTS))("%s", (_, damage) => {
    start();
    damage();
    expect([isGivenToV8(), start()]).toEqual([false, false]);
  });
});

describe("the script runs without a cache if", () => {
  it("the home directory belongs to another user, or is missing", () => {
    expect(start({ HOME: join(home.path, "missing") })).toBe(false);
    vi.spyOn(process, "geteuid").mockReturnValue(OTHER_USER);
    expect(start()).toBe(false);
    expect(readdirSync(home.path)).toEqual(["script.js"]);
  });

  it("the directory cannot be created", () => {
    home.write(".cache", "");
    expect(start()).toBe(false);
  });

  it("the entry cannot be written, which leaves no temporary file", () => {
    start();
    const path = entry();
    rmSync(path);
    mkdirSync(path);
    expect([start(), start()]).toEqual([true, true]);
    expect(entries()).toEqual([path]);
  });
});
