/** The handler that steps.mjs measures. It does the work of the plain loop. */
export default function parseAndReturn(message) {
  return message.json();
}
