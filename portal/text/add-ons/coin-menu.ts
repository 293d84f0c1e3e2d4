/** The menu's word for coins. It loads with every page, so it has a file of its own. */
export const text = { coins: 'Coins' }
