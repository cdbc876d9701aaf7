members: 5
