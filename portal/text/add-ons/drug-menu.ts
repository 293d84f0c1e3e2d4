/** The menu's words for drug tracing. They load with every page, so they have a file of their own. */
export const text = { medicines: 'Check a medicine', pharmacy: 'Pharmacy', drugs: 'Drugs' }
