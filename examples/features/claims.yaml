feature: claims
payers: [4]
