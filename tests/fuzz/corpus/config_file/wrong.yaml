version: two
regoins: [*a, &a {b: }]
---
x: "\x1b"
