set -eu
rm -rf out
mkdir out
name="${ORDERS_NAME:-example-orders}"
rabbitmq="${AMQP_URL:-amqp://localhost}?queue=$name"
mqtt="${MQTT_URL:-mqtt://localhost}/$name"
redis="${REDIS_URL:-redis://localhost}?stream=$name"
node orders.mjs write

# An MQTT broker keeps messages only for an existing subscription.
mqb copy "$mqtt" null: --drain

mqb copy out/orders.csv "$rabbitmq"
mqb copy "$rabbitmq" "$mqtt" --drain
mqb copy "$mqtt" "$redis" --limit 1000
mqb copy "$redis&read_from_start=true" out/orders.jsonl --drain

node orders.mjs compare > out/result.txt
