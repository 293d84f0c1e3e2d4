/** Codes for the terminology's ingredients, with which a study names a drug in all its products. */

export const INGREDIENT_SYSTEM = 'urn:stele:ingredient'

export const ingredientCode = (name: string): string => name.replaceAll(' ', '-')
