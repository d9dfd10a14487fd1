resources: [shop.yaml]
components: [../tenure] # for Tenure
images: [{name: tenure, newName: tenure, newTag: latest}] # for Tenure: name your registry and the version
