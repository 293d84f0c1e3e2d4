/** The menu's words for devices. They load with every page, so they have a file of their own. */
export const text = { devices: 'Devices', alerts: 'Device alerts' }
