return require("products.driver.definition")(1)
