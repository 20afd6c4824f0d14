routes:
  queue:
    input: {memory: {topic: events}}
  feed:
    input: {memory: {topic: events, subscribe_mode: true}}
