feature: drugs
manufacturers:
  - member: 4
    prefixes: ['0952123']
wholesalers: [3]
pharmacies: [1, 2]
regulators: []
