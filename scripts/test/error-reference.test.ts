import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, it } from "vitest";
import { problemCodeFiles, tableFiles } from "../generate/error-tables.mjs";
import { placeholder } from "../generate/placeholder.mjs";
import { root, workspacePackages } from "../workspace.mjs";

type ErrorFactory = ((params: unknown) => Error) & { readonly code: string; readonly kind: string };

const packages = workspacePackages().filter(
  ({ folder, manifest }) => manifest.private !== true && existsSync(join(root, folder, "src")),
);
const page = readFileSync(join(root, "docs/reference/errors.md"), "utf8");
const documented = [...page.matchAll(/^### (\S+)\n\n(\w+): /gm)].map(([, code, kind]) => ({ code, kind }));
const documentedProblems = [...page.matchAll(/^- \*\*(MQB_\w+)\*\*: \S/gm)].map(([, code]) => code);
const declared = await declaredErrors();
const problems = await declaredProblems();

describe("docs/reference/errors.md", () => {
  it("has every error of every table with its kind, in order, and no others", () => {
    expect(documented).toEqual(declared.map(({ code, kind }) => ({ code, kind })));
  });

  it("shows the message of every error under its code", () => {
    const unexplained = declared.filter((create) => {
      const entry = page.split(`### ${create.code}\n`)[1]?.split("\n#")[0];
      return !entry?.includes(create(placeholder()).message.replace(/\s+/g, " "));
    });
    expect(unexplained.map(({ code }) => code)).toEqual([]);
  });

  it("has every code of a configuration problem, and no others", () => {
    expect(documentedProblems).toEqual(problems);
  });

  it("names each code once", () => {
    const codes = [...declared.map(({ code }) => code), ...problems];
    expect(codes.filter((code, i) => codes.indexOf(code) !== i)).toEqual([]);
  });

  it("shows messages that are readable without their parameters", () => {
    const unreadable = declared.filter((create) =>
      /NaN|undefined|\[object|=>|(?<!\.)\bnull\b/.test(create(placeholder()).message),
    );
    expect(unreadable.map(({ code }) => code)).toEqual([]);
  });
});

describe("the error codes in the sources", () => {
  const literals = packages
    .flatMap(({ folder }) => sources(folder))
    .flatMap(({ path, text }) => {
      // Table prefixes and environment variables have the same form as codes.
      return [...text.matchAll(/(?<!defineErrors\(|\[)["'`](MQB_[A-Z0-9]+_[A-Z0-9_]+)["'`]/g)].map(([, code = ""]) => ({
        path,
        code,
      }));
    });

  it("all come from a table", () => {
    const known = new Set([...declared.map(({ code }) => code), ...problems]);
    // The SDK's common codes have the bare prefix `MQB`, which environment variables share.
    const prefixes = [...known].flatMap((code) => /^MQB_[A-Z0-9]+_/.exec(code)?.[0] ?? []);
    const undeclared = literals.filter(
      ({ code }) => !known.has(code) && prefixes.some((prefix) => code.startsWith(prefix)),
    );
    expect(undeclared).toEqual([]);
  });

  it("of problems are all in use", () => {
    const texts = packages
      .flatMap(({ folder }) => sources(folder))
      .filter(({ path }) => !path.endsWith("problem-codes.ts"));
    const isUsed = (code: string) => {
      // In full, or without the prefix where a function adds it.
      const quoted = new RegExp(`["'\`](${code}|${code.replace(/^MQB_[A-Z0-9]+_/, "")})["'\`]`);
      return texts.some(({ text }) => quoted.test(text));
    };
    expect(problems.filter((code) => !isUsed(code))).toEqual([]);
  });

  it("are declared in a file named errors.ts", () => {
    const elsewhere = packages.flatMap(({ folder }) => tableFiles(folder).map((file) => `${folder}/src/${file}`));
    expect(elsewhere.filter((file) => !/(^|[/-])errors\.ts$/.test(file))).toEqual([]);
  });
});

async function declaredErrors(): Promise<ErrorFactory[]> {
  const found: ErrorFactory[] = [];
  for (const { folder } of packages) {
    for (const file of tableFiles(folder)) {
      const module: object = await import(pathToFileURL(join(root, folder, "src", file)).href);
      // Node sorts a module's exports by name, and Vitest does not.
      const exports = Object.entries(module).sort(([a], [b]) => (a < b ? -1 : 1));
      for (const [, value] of exports) if (isTable(value)) found.push(...Object.values(value));
    }
  }
  return found;
}

async function declaredProblems(): Promise<string[]> {
  const found: string[] = [];
  for (const { folder } of packages) {
    for (const file of problemCodeFiles(folder)) {
      const { problemCodes } = await import(pathToFileURL(join(root, folder, "src", file)).href);
      found.push(...Object.keys(problemCodes));
    }
  }
  return found;
}

function isTable(value: unknown): value is Record<string, ErrorFactory> {
  if (typeof value !== "object" || value === null) return false;
  return Object.values(value).some((create) => typeof create === "function" && "code" in create);
}

function sources(folder: string): { readonly path: string; readonly text: string }[] {
  return readdirSync(join(root, folder, "src"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts"))
    .map((file) => ({ path: `${folder}/src/${file}`, text: readFileSync(join(root, folder, "src", file), "utf8") }));
}
