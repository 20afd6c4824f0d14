import { existsSync, readFileSync, statSync } from "node:fs";
import { systemReason } from "@mqb/host";
import { decodeText } from "@mqb/sdk/unstable";
import { cliErrors } from "./errors.ts";

/**
 * Adds the variables of a `.env` file, if there is one. Variables that are already set keep their values.
 * @throws A `config` error if the file cannot be read or is not UTF-8 text.
 */
export async function loadEnvFile(path: string, environment: NodeJS.ProcessEnv): Promise<void> {
  // A folder of this name is usually a Python environment.
  if (!existsSync(path) || statSync(path).isDirectory()) return;

  let text: string;
  try {
    text = decodeText(readFileSync(path));
  } catch (error) {
    throw cliErrors.ENV_FILE({ path, reason: systemReason(error) });
  }

  const { parse } = await import("dotenv");
  for (const [name, value] of Object.entries(parse(text))) environment[name] ??= value;
}
