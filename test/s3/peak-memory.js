// Preloaded into a command, to report its peak resident memory.
process.on('exit', () => console.error(`peak KiB: ${process.resourceUsage().maxRSS}`))
