import standard from "@mqb/standard";
import { Capture, type CaptureOptions } from "../../../../packages/sql/test/capture.ts";
import { cdcSchema } from "../../src/cdc/config.ts";
import plugin from "../../src/index.ts";

export function openCapture(
  options: Readonly<Record<string, unknown>>,
  context: CaptureOptions = {},
): Promise<Capture> {
  const config = cdcSchema.parse({ consume: "capture_new", ...options });
  return Capture.open(plugin.endpoints!["mysql_cdc"]!, config, [standard, plugin], context);
}
