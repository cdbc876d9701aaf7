database: {enabled: true}
