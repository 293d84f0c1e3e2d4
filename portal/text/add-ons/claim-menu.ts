/** The menu's words for claims. They load with every page, so they have a file of their own. */
export const text = { bills: 'Bills', claims: 'Claims' }
