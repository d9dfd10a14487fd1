// Package mysqlstore is a store in MySQL or MariaDB.
package mysqlstore
