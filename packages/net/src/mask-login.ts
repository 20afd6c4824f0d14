/** Redacts everything between the scheme and the last `@`. Also works on malformed URLs. */
export function maskLogin(url: string): string {
  return url.replace(/^((?:[a-z][a-z0-9+.-]*:)?\/\/)?.*@/is, "$1***@");
}
