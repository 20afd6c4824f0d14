import { DEAD_LETTER, findTokens, isSecretName, type Metadata } from "@mqb/sdk";

const PASSWORD_IN_URL = /(\/\/[^\s/:@]*):[^\s/]*@/g;

/**
 * Returns the changes that remove credentials from the metadata of a dead letter. They are removed rather than masked,
 * because a replay would send the mask as a credential.
 */
export function withoutCredentials(metadata: Metadata): Record<string, string | undefined> {
  const changes: [string, string | undefined][] = [];
  for (const [key, value] of metadata) {
    const cleaned = isSecretName(key) ? undefined : cleanValue(key, value);
    if (cleaned !== value) changes.push([key, cleaned]);
  }
  const names = changes.map(([key]) => key).join();
  return Object.fromEntries([...changes, [DEAD_LETTER.redacted, names || undefined]]);
}

function cleanValue(key: string, value: string): string | undefined {
  const queryStart = key.endsWith("query") ? 0 : value.indexOf("?") + 1 || value.length;
  const parameters = value.slice(queryStart).split("&");
  const isSecret = (parameter: string): boolean =>
    parameter.includes("=") && [...new URLSearchParams(parameter).keys()].some(isSecretName);
  const query = parameters.filter((parameter) => !isSecret(parameter)).join("&");
  const cleaned = value.slice(0, queryStart).replace(PASSWORD_IN_URL, "$1@") + query;
  return findTokens(cleaned).length > 0 ? undefined : cleaned;
}
