import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

/** Where the server listens that tests may stop and kill. */
export const SPARE_URL: string = process.env["MQB_TEST_KAFKA_SPARE_URL"] ?? "127.0.0.1:28192";

const SERVICES = fileURLToPath(new URL("../../../scripts/services", import.meta.url));

export async function services(verb: string, names: readonly string[] = ["kafka-spare"]): Promise<void> {
  await promisify(execFile)(SERVICES, [verb, ...names], { env: { MQB_SERVICES_WAIT: "120", ...process.env } });
}

/** Starts the spare broker if necessary, and leaves it running. */
export function startSpare(): Promise<void> {
  return services("up");
}

export function restartSpare(): Promise<void> {
  return services("restart");
}

export async function killSpare(): Promise<void> {
  await services("kill");
  await services("up");
}
