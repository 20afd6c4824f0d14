import type { Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { problem } from "./lint.ts";
import { type Subject, settingOf } from "./subject.ts";

/** Warns if certificate verification is disabled. */
export function certificates({ endpoints }: Subject): Problem[] {
  return endpoints.flatMap((one) => {
    const tls = settingOf(one, "tls");
    if (!isMap(tls) || tls["accept_invalid_certs"] !== true) return [];
    const path = [...one.path, "tls", "accept_invalid_certs"];
    const message = `tls.accept_invalid_certs of "${one.name}": the server's identity is not verified`;
    return [problem("warning", "MQB_LINT_CERTIFICATES", path, message, "name the server's CA in tls.ca_file instead")];
  });
}
