protocol: maelstrom
options: { bug: none } # or same-ids, own-sum, skips
start: node maelstrom-node.js {options.bug}
