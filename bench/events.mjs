// Nested events as applications send them: the same for the same seed, on every machine.
import { generator } from "./rows.mjs";

const NAMES = ["Zoë Müller", "Liam O'Neil", "Дмитрий Иванов", "佐藤 花子", "Ana García", "Greta Berg", "Noah Smith"];
const CITIES = ["München", "London", "Москва", "東京", "São Paulo", "Austin", "Malmö"];
const COUNTRIES = ["DE", "GB", "RU", "JP", "BR", "US", "SE"];
const STREETS = ["Hauptstraße", "Baker Street", "Rua das Flores", "Mill Road"];
const UNPAID = ["new", "cancelled", "refunded"];
const PRODUCTS = ["Desk lamp", 'Monitor 27"', "Crème brûlée set", "USB-C cable", "Rain jacket", "抹茶 bowl"];
const TAGS = ["sale", "new", "gift", "fragile", "bulky", "eco"];
const NOTES = [
  'Leave it at the "back door", please 🙏',
  "Ring twice.\nThe bell is faint.",
  "Позвоните перед доставкой",
  "午前中に配達してください 📦",
  "Invoice is in C:\\orders\\new",
  "No note",
];
const AGENTS = [
  "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
  "Mozilla/5.0 (iPhone; CPU iPhone OS 18_6 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Mobile/15E148",
  "Mozilla/5.0 (X11; Linux x86_64; rv:142.0) Gecko/20100101 Firefox/142.0",
];
const FIRST_TIME = Date.UTC(2026, 0, 1);

/** The events have user ids from 0 to `USERS - 1`. */
export const USERS = 1000;

/**
 * Endless orders with ids from 0, of which four in five have `status: "paid"`. A large one has about 930 bytes as JSON,
 * and a small one 110. Every field of a small event is also in a large one.
 * @param {"large" | "small"} size
 */
export function* events(size, seed = 1) {
  const random = randomValues(seed);
  for (let id = 0; ; id++) {
    const event = smallEvent(id, random);
    yield size === "small" ? event : enlarge(event, random);
  }
}

/** Writes a value as Python's `json.dumps` does: with a space after each comma and colon, and only in ASCII. */
export function pythonJson(value) {
  if (Array.isArray(value)) return `[${value.map(pythonJson).join(", ")}]`;
  if (typeof value === "object" && value !== null) {
    const members = Object.entries(value).map(([name, member]) => `${pythonJson(name)}: ${pythonJson(member)}`);
    return `{${members.join(", ")}}`;
  }
  const unicodeEscape = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replace(/[^ -~]/g, unicodeEscape);
}

function randomValues(seed) {
  const next = generator(seed);
  const below = (limit) => next() % limit;
  return { below, pick: (list) => list[below(list.length)] };
}

function smallEvent(id, { below, pick }) {
  return {
    id,
    status: below(5) === 0 ? pick(UNPAID) : "paid",
    amount: below(100_000) / 100,
    qty: 1 + below(9),
    user: { id: below(USERS), name: pick(NAMES), country: pick(COUNTRIES) },
  };
}

function enlarge({ user, ...order }, { below, pick }) {
  const hex = () => (0x1000_0000 + below(0xf000_0000)).toString(16);
  const item = () => ({
    sku: `SKU-${below(100_000)}`,
    title: pick(PRODUCTS),
    price: below(20_000) / 100,
    qty: 1 + below(4),
    tags: Array.from({ length: 1 + below(3) }, () => pick(TAGS)),
  });

  return {
    ...order,
    reference: `${hex()}-${hex()}-${hex()}-${hex()}`,
    created_at: new Date(FIRST_TIME + order.id * 1000 + below(1000)).toISOString(),
    currency: pick(["EUR", "USD", "JPY"]),
    is_gift: below(10) === 0,
    user: {
      ...user,
      email: `customer${user.id}@example.com`,
      address: { street: `${pick(STREETS)} ${1 + below(200)}`, city: pick(CITIES), zip: `${10_000 + below(90_000)}` },
      geo: { lat: (below(1_800_000) - 900_000) / 10_000, lon: (below(3_600_000) - 1_800_000) / 10_000 },
    },
    items: Array.from({ length: 2 + below(3) }, item),
    note: pick(NOTES),
    context: {
      ip: `203.0.113.${below(256)}`,
      user_agent: pick(AGENTS),
      url: `https://shop.example.com/checkout/confirm?cart=${hex()}&utm_source=newsletter`,
    },
  };
}
