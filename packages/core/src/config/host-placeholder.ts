const IN_HOST = /^(?:[\w+.-]+:\/\/[^/?#]*?)?(?<!\$)\$\{\s*(?:payload|metadata|message|gen)\s*:/;

/**
 * Explains why a connector has rejected a URL, if a message's value stands where its server belongs. The connector's own parser
 * takes the colon of the placeholder for the start of a port, and reports only that.
 */
export function hostPlaceholder(url: unknown): { readonly message: string; readonly hint: string } | undefined {
  if (typeof url !== "string" || !IN_HOST.test(url)) return undefined;
  return {
    message:
      "a placeholder is not allowed in the host, port or login of a URL, because a message must not choose the server",
    hint: "write a target for each server, and select one with switch",
  };
}
