/** The menu's word for proofs. It loads with every page, so it has a file of its own. */
export const text = { proofs: 'Proofs' }
