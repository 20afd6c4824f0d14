import standard from "@mqb/standard";
import { Capture, type CaptureOptions } from "../../../../packages/sql/test/capture.ts";
import { cdcSchema } from "../../src/cdc/config.ts";
import plugin from "../../src/index.ts";

export function openCapture(
  options: Readonly<Record<string, unknown>>,
  context: CaptureOptions = {},
): Promise<Capture> {
  const config = cdcSchema.parse({ value_format: "standard", ...options });
  return Capture.open(plugin.endpoints!["postgres_cdc"]!, config, [standard, plugin], context);
}
