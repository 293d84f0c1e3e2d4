// Preload for a process under test: SIGUSR2 sets its clock two minutes ahead, and back again.
const { now } = Date
let shiftMs = 0
Date.now = () => now() + shiftMs
process.on('SIGUSR2', () => (shiftMs = 120_000 - shiftMs))
