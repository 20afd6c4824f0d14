import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

// A member of core's contract has a reader in core. One that only commands or other plugins read belongs in the SDK: see
// src/slots.ts. Readers are found by name, so a member that shares its name with another property goes unnoticed.

/** The interfaces that plugins implement, each with the members for which no reader is expected. */
const EXEMPT_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  // `commands` is the slot itself. `description`, `durable` and `controlMetadata` document a component for the reference
  // and the test kit, also in a plugin that does not use the SDK.
  PluginDefinition: ["controlMetadata"],
  EndpointDefinition: ["description", "commands"],
  MiddlewareDefinition: ["description", "commands"],
  StoreDefinition: ["description", "durable", "commands"],
  EndpointSide: [],
  InputCapabilities: [],
  OutputCapabilities: [],
  EndpointHints: [],
  MessageEffects: [],
  Consumer: [],
  Publisher: [],
  Delivery: [],
};

const directory = fileURLToPath(new URL("../src", import.meta.url));
const code = readdirSync(directory, { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".ts"))
  .map((file) => readFileSync(join(directory, file), "utf8"))
  .join("\n")
  .replace(/^\s*(\/\*|\*|\/\/).*$/gm, "");

function membersOf(name: string): string[] {
  const [body = ""] = new RegExp(`^export interface ${name}\\b.*?^}`, "ms").exec(code) ?? [];
  return body.match(/(?<=^ {2}(?:readonly )?)\w+(?=[?:(<])/gm) ?? [];
}

function hasReader(member: string): boolean {
  const access = new RegExp(`[\\w)\\]?!]\\.${member}\\b`);
  const destructuring = new RegExp(`[{,] ${member}\\b[^;{}\\n]* }( =|:|\\) =>)`);
  return access.test(code) || destructuring.test(code);
}

test.each(Object.entries(EXEMPT_MEMBERS))("core reads the members of %s", (name, exempt) => {
  const members = membersOf(name);

  expect(members).not.toEqual([]);
  expect(members.filter((member) => !hasReader(member))).toEqual(exempt);
});
