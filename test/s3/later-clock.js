// Preload: each SIGUSR2 moves the clock on by 90 days. S3 requests are signed with `new Date()`.
const { now } = Date
let shiftMs = 0
Date.now = () => now() + shiftMs
process.on('SIGUSR2', () => (shiftMs += 90 * 86_400_000))
