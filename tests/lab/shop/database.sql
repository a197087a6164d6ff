-- The shop's database and accounts, as they are before any test.
DROP DATABASE IF EXISTS shop;
CREATE DATABASE shop;
CREATE TABLE shop.orders (id INT PRIMARY KEY, item VARCHAR(20) NOT NULL);
INSERT INTO shop.orders VALUES (1, 'kettle'), (2, 'lamp'), (3, 'chair');

DROP USER IF EXISTS api2;
CREATE OR REPLACE USER operator IDENTIFIED BY 'lab-operator', api1 IDENTIFIED BY 'lab-api1', app IDENTIFIED BY 'lab-app';
GRANT ALL ON *.* TO operator WITH GRANT OPTION;
GRANT SELECT ON shop.* TO api1;
GRANT ALL ON shop.* TO app;
